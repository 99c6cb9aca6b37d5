#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Other users reach a checkout below closed directories, and only for the one command. Its namespaces end with it.
set -euo pipefail
reachable=$(cd "$(dirname "$0")/../../scripts/tiers" && pwd)/reachable
if [ "$(id -u)" != 0 ] || ! unshare --mount true; then
	echo "skipped: needs root, and mount namespaces"
	exit 77
fi
top=$(mktemp -d)
trap 'rm -rf "$top"' EXIT
umask 022
mkdir -p "$top/closed too/project"
chmod 700 "$top/closed too"
cd "$top/closed too/project"
echo source >source
echo hidden >"$top/.file"
ln -s .file "$top/link"
as_nobody=(setpriv --reuid=65534 --regid=65534 --clear-groups)

[ "$("$reachable" "${as_nobody[@]}" cat "$PWD/source")" = source ]
[ "$("$reachable" cat "$top/link")" = hidden ]
"$reachable" touch "$PWD/built"
[ -e built ]
if "${as_nobody[@]}" cat "$PWD/source" 2>/dev/null; then
	echo "the directory has stayed open" >&2
	exit 1
fi

# A command that is killed leaves no network namespace, also in an open directory.
cd /
name=blxt$$x
status=0
# shellcheck disable=SC2016 # for the inner shell
"$reachable" bash -c 'ip netns add "$0" && kill -KILL $$' "$name" || status=$?
if [ -e "/run/netns/$name" ]; then
	ip netns del "$name"
	echo "the namespace has stayed" >&2
	exit 1
fi
[ "$status" = 137 ]
