#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# with_member.sh BLIXARD LIBRARY COMMAND...: runs a command while a cluster of one member runs. The
# command gets BLIXARD, BLIXARD_ADDRESS, BLIXARD_LIBRARY and LD_LIBRARY_PATH.
set -euo pipefail
blixard=$1
work=$(mktemp -d -t blixard-bindings.XXXXXX)
member=
trap '[ -z "$member" ] || { kill "$member"; wait "$member"; } || true; rm -rf "$work"' EXIT

port=$(python3 "$(dirname "$0")/../support/port.py")
"$blixard" cluster init --data-dir "$work/n1" "n1=127.0.0.1:$port" >/dev/null
"$blixard" node run --data-dir "$work/n1" --socket "$work/n1.sock" 2>/dev/null &
member=$!
"$blixard" --socket "$work/n1.sock" --timeout 30s cluster wait >/dev/null

library=$(realpath "$2")
BLIXARD=$(realpath "$blixard") BLIXARD_ADDRESS=unix:$work/n1.sock BLIXARD_LIBRARY=$library \
	LD_LIBRARY_PATH=$(dirname "$library") "${@:3}"
