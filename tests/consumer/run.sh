#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# run.sh BUILD_DIR MEMBER.c CLIENT.c README shared|static CC...: installs the build into a fresh
# folder, builds both programs against that alone, each with its library, and runs the client as a
# client of the member. Does the same with the program of the README.
set -eu
build=$1
member=$2
client=$3
readme=$4
kind=$5
shift 5

work=$(mktemp -d "${TMPDIR:-/tmp}/blx-consumer-XXXXXX")
trap 'rm -rf "$work"' EXIT

DESTDIR="$work/root" meson install -C "$build" --no-rebuild --quiet
pc=$(find "$work/root" -name libblixard.pc)
[ -n "$pc" ] || { echo "libblixard.pc is not installed" >&2; exit 1; }

# pkg-config tells of the prefix that was configured: put the folder before it.
libdir=$(dirname "$(dirname "$pc")")
prefix=$(sed -n 's/^prefix=//p' "$pc")
sed -i "s|^prefix=.*|prefix=$work/root$prefix|" "$libdir"/pkgconfig/libblixard*.pc
export PKG_CONFIG_PATH="$libdir/pkgconfig"

# compile LIBRARY SOURCE PROGRAM CC...
compile() {
	library=$1
	source=$2
	program=$3
	shift 3
	cflags=$(pkg-config --cflags "lib$library")
	if [ "$kind" = static ]; then
		libs=$(pkg-config --static --libs "lib$library" | sed "s|-l$library |$libdir/lib$library.a |")
	else
		libs=$(pkg-config --libs "lib$library")
	fi
	# shellcheck disable=SC2086
	"$@" -Wall -Wextra -Werror -o "$work/$program" "$source" $cflags $libs
	needed=$(readelf -d "$work/$program" | sed -n 's/.*(NEEDED).*\[\(libblixard.*\)\]/\1/p')
	case "$kind $needed" in
	"shared lib$library.so."* | "static ") ;;
	*) echo "the program $program needs \"$needed\"" >&2; exit 1 ;;
	esac
}
compile blixard "$member" member "$@"
compile blixard-client "$client" client "$@"
if [ "$kind" = static ] && ldd "$work/client" | grep -E 'libraft|libsqlite3|libsystemd' >&2; then
	echo "the client needs a library of the member" >&2
	exit 1
fi

# A port that was free a moment ago; another one if it is taken meanwhile.
export LD_LIBRARY_PATH="$libdir"
for _ in 1 2 3 4 5; do
	port=$("$(dirname "$0")/../support/port.py")
	sed -n '/^#include <blixard\/blixard.h>/,/^```/{/^```/d;p}' "$readme" |
		sed "s|/tmp/mydaemon|$work/readme|; s|:7400|:$port|" >"$work/readme.c"
	compile blixard "$work/readme.c" readme-program "$@"
	rm -rf "$work/data" "$work/readme" "$work/readme.watermark"
	if "$work/member" "$work/data" "127.0.0.1:$port" "$work/socket" \
		"$work/client unix:$work/socket" 2>"$work/err" &&
		"$work/readme-program" 2>"$work/err"; then
		exit 0
	fi
	grep -qE 'BLX_EINUSE|in use|is taken' "$work/err" || break
done
cat "$work/err" >&2
exit 1
