#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The guard runs as root, so the command executes only a blixard-guard that is as safe as itself.
# Argument: the command.
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
install -m 755 "$1" "$dir/blixard"
printf '#!/bin/sh\necho executed\n' >"$dir/blixard-guard"
libraries=$(ldd "$1" | sed -n 's|.*libblixard.* => \(.*\)/.*|\1|p' | paste -sd:)

guard_says() { # TEXT
	local said
	said=$(LD_LIBRARY_PATH=$libraries NOTIFY_SOCKET=$dir/notify \
		"$dir/blixard" guard --run-dir "$dir" 2>&1) || true
	[[ $said == *"$1"* ]] || {
		echo "FAILED: expected \"$1\", but got: $said"
		exit 1
	}
}

chmod 755 "$dir/blixard-guard"
guard_says executed
chmod 775 "$dir/blixard-guard"
guard_says "no valid hold"
if [ "$(id -u)" = 0 ]; then
	chmod 755 "$dir/blixard-guard"
	chown 1 "$dir/blixard-guard"
	guard_says "no valid hold"
fi
