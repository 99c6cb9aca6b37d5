#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets.sh SOURCE_ROOT m32|musl|clang BUILD_ROOT: all but the tests compiles for a target of 32 bit, against
# musl, or with clang, without warnings. Nothing is linked: Debian has no such builds of the libraries that
# it needs. The headers of those are the machine's own. For 32 bit it also makes code, without optimisation,
# since the compiler then warns of other things. For clang, scripts/fuzz compiles lib/. Exit 77 if there is
# no such compiler.
set -euo pipefail
cd "$1"
folders=(lib compat cli daemons examples bench)
machine=/usr/include/x86_64-linux-gnu
case $2 in
m32) command=(gcc -m32 -isystem "$machine") probe=gnu/stubs.h ;;
musl) command=(musl-gcc -fsyntax-only -idirafter "$machine" -idirafter /usr/include) probe=stdio.h ;;
clang) command=(clang -fsyntax-only -Wno-unknown-warning-option) probe=stdio.h folders=(cli daemons examples bench) ;;
*) exit 64 ;;
esac
if ! echo "#include <$probe>" | "${command[@]}" -fsyntax-only -x c - 2>/dev/null; then
	echo "SKIPPED: no compiler for $2: run scripts/deps all"
	exit 77
fi
# What is for a library, or a version of one, that is not here.
if grep -q 'define RAFT_VERSION_NUMBER' /usr/include/raft.h; then
	other='*_015.c'
else
	other='*_022.c'
fi
others=(! -name "$other" ! -name glib.c) # the headers of GLib fit one target only
[ -f /usr/include/nghttp2/nghttp2.h ] || others+=(! -name 'etcd*.c' ! -name grpc.c)
[ -f /usr/include/dqlite.h ] || others+=(! -name dqlite_node.c)
# The command has the longest include path. Meson writes it relative to the build folder.
mapfile -t includes < <(jq -r --arg build "$3" 'first(.[] | select(.file | endswith("/cli/main.c"))).command
	| scan(" -I([^/ ][^ ]*)") | $build + "/" + .[0]' "$3/compile_commands.json")
includes+=(lib tests "$3/lib" "$3/lib/ops")
find "${folders[@]}" -name '*.c' "${others[@]}" -print0 |
	xargs -0 -n 1 -P "$(nproc)" "${command[@]}" -S -O0 -o /dev/null -std=gnu2x -D_GNU_SOURCE \
	-D_FILE_OFFSET_BITS=64 -DBLIXARD_COMMAND='"blixard"' -DBLX__CURL_DIR='"/usr/lib"' \
	-DBLX__ARCHIVE_DIR='"/usr/lib"' -DBLX__ZLIB_DIR='"/usr/lib"' -DBLX__MICROHTTPD_DIR='"/usr/lib"' \
	"${includes[@]/#/-I}" -Wall -Wextra \
	-Wundef -Wshadow -Wno-psabi -Wno-unused-parameter -Wno-missing-field-initializers \
	-Wno-format-truncation -Werror
