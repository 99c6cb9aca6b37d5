#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# raft_fallback.sh SOURCE_ROOT ARCHIVE: builds with the libraft of subprojects/raft.wrap, whose archive
# is given, and runs a cluster. Nothing is downloaded.
source=$(realpath "$1") archive=$(realpath "$2")
BLIXARD=not-built-yet
. "$(dirname "$0")/../live/lib.sh"

copy_source() { # DIRECTORY
	mkdir -p "$1"
	tar -C "$source" -c --exclude='./build*' --exclude=./.git --exclude='./subprojects/raft-*' . | tar -C "$1" -x
}
configure() { # PROJECT OPTION...
	mkdir -p "$1/subprojects/packagecache"
	cp "$archive" "$1/subprojects/packagecache"
	meson setup "$1/build" "$@" --wrap-mode=nodownload -Dwerror=true -Doptimization=0 -Ddebug=false \
		>"$dir/setup.log" || fail "meson setup $*"
}
build() { # PROJECT TARGET...
	ninja -C "$1/build" "${@:2}" >"$dir/build.log" || fail "$(grep -A 9 ^FAILED "$dir/build.log")"
	! ninja -C "$1/build" -t deps | grep '^ */.*/raft\.h$' | grep -v /raft-0 || fail "the system's raft.h is used"
}

echo "-- pkg-config finds no raft, and libblixard is a subproject itself"
cat >"$dir/pkg-config" <<-'END'
	#!/bin/sh
	case " $* " in *" raft "*) exit 1 ;; esac
	exec pkg-config "$@"
END
chmod +x "$dir/pkg-config"
copy_source "$dir/program/subprojects/libblixard"
cp "$source/examples/hello.c" "$dir/program"
cat >"$dir/program/meson.build" <<-'END'
	project('program', 'c')
	executable('program', 'hello.c', dependencies: dependency('libblixard'))
END
PKG_CONFIG=$dir/pkg-config configure "$dir/program"
build "$dir/program" subprojects/libblixard/lib/cluster/raft/libblx-raft.a subprojects/raft-0.22.1/libraft.a

echo "-- the fallback is forced, and is neither loaded nor exported"
copy_source "$dir/alone"
configure "$dir/alone" --force-fallback-for=raft
version=$(meson introspect --projectinfo "$dir/alone/build" | jq -r .version)
build "$dir/alone" cli/blixard lib/libblixard.a "lib/libblixard"{,-store}".so.0.${version#*.}"
BLIXARD=$dir/alone/build/cli/blixard library=$dir/alone/build/lib/libblixard
ldd "$BLIXARD" "$library"{,-store}.so >"$dir/loaded"
! grep libraft "$dir/loaded" || fail "libraft is loaded"
nm -D "$BLIXARD" "$library"{,-store}.so >"$dir/symbols"
! grep ' raft_' "$dir/symbols" || fail "symbols of libraft are exported or imported"
! grep -w raft "$dir"/alone/build/meson-private/*.pc || fail "a .pc file requires raft"
expect 0 " T raft_step" nm "$library.a"

echo "-- three members keep a write when their leader dies"
declare -A pid_of
found n1 n2 n3
for name in n1 n2 n3; do
	member $name
	pid_of[$name]=$pid
done
until_true 30 on n1 kv put /before kept
until_true 30 status_is n1 caught_up true
leader=$(status n1 leader)
[ "$leader" = n1 ] && other=n2 || other=n1
kill -9 "${pid_of[$leader]}"
until_true 30 on "$other" kv put /after 2
expect 0 kept on "$other" kv get /before --consistent
