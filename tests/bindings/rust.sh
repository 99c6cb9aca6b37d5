#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# rust.sh LAYOUT_TESTS API_TESTS DAEMON: runs the tests of both crates, and the example.
set -euo pipefail
"$1" --quiet
"$2" --quiet --test-threads=1 # or two tests may pick the same free port

work=$(mktemp -d -t blixard-bindings.XXXXXX)
daemon=
trap '[ -z "$daemon" ] || kill "$daemon" || true; wait; rm -rf "$work"' EXIT
port=$(python3 "$(dirname "$0")/../support/port.py")
mkfifo "$work/out"
"$3" "$work/n1" "127.0.0.1:$port" >"$work/out" &
daemon=$!
exec 3<"$work/out"
for count in 1 2; do
	read -r -t 60 line <&3
	[ "$line" = "counted to $count" ] || { echo "the daemon printed: $line"; exit 1; }
done
