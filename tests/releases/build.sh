#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# build.sh COMMIT: prints the path of that commit's command. The first call builds it from the
# history of this repository, without optimization, in build-tools/releases/. Its daemons are in the
# same build folder, and its files in "source" beside that.
set -euo pipefail

top=$(cd "$(dirname "$0")/../.." && pwd)
commit=$(git -C "$top" rev-parse --quiet --verify "${1:?usage: build.sh COMMIT}^{commit}") || {
	echo "build release $1: it is not in this clone; run \"git fetch --unshallow\"" >&2
	exit 1
}
home=$top/build-tools/releases/${commit:0:12}
options=(--prefix /usr -Doptimization=0 -Ddebug=false -Dtests=false -Dexamples=false -Dbench=false
	-Ddefault_library=shared)
programs() { ninja -C "$home/build" -t targets all | grep -oE '^(cli|daemons/\w+)/blixard(-agentd|-helper)?\b:' | tr -d :; }
mkdir -p "$home"
exec 9>"$home/lock"
flock 9
if ! grep -qsxFe "${options[*]}" "$home/built" || ! "$home/build/cli/blixard" version &>/dev/null; then
	rm -rf "${home:?}/source" "${home:?}/build" "${home:?}/built"
	mkdir "$home/source"
	git -C "$top" archive "$commit" | tar -x -C "$home/source"
	{
		env -u CFLAGS -u LDFLAGS meson setup "$home/build" "$home/source" "${options[@]}" &&
			programs | xargs nice ninja -j "$(nproc)" -C "$home/build"
	} &>"$home/log" || {
		tail -n 20 "$home/log" >&2
		echo "build release $1: failed; see $home/log" >&2
		exit 1
	}
	echo "${options[*]}" >"$home/built"
fi
echo "$home/build/cli/blixard"
