#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# check.sh SOURCE_ROOT: scripts/abi tells apart changes that old programs notice and others, in a small
# library with structs as the public ones.
set -euo pipefail
if ! command -v abidiff >/dev/null; then
	echo "SKIPPED: no abidiff: run scripts/deps"
	exit 77
fi
work=$(mktemp -d "${TMPDIR:-/tmp}/blx-abi-XXXXXX")
trap 'rm -rf "$work"' EXIT
cat >"$work/old.c" <<'END'
#include <stddef.h>
#line 1 "include/blixard/client.h"
enum blx_kind { BLX_ONE, BLX_TWO };
struct blx_opts { size_t size; int flags; long timeout; };
struct blx_member { const char *name; };
#line 1 "lib/client/client.h"
struct blx_client { int hidden; };
#line 1 "lib/api/client.c"
int blx_free(struct blx_client *client) { return 0; }
int blx_put(const struct blx_opts *opts, const struct blx_member *members) { return 0; }
int blx_get(enum blx_kind kind, int number) { return 0; }
END

build() { # NAME SONAME
	mkdir -p "$work/$1/lib"
	touch "$work/$1/build.ninja"
	gcc -g -shared -fPIC -Wl,-soname="$2" -o "$work/$1/lib/libblixard.so" "$work/$1.c"
	cp "$work/$1"/lib/libblixard{,-client}.so
	cp "$work/$1"/lib/libblixard{,-ops}.so
}

# changed EXIT WHAT SED [SONAME]: what scripts/abi says about the library after that change.
changed() {
	local status=0
	sed "$3" "$work/old.c" >"$work/new.c"
	! cmp -s "$work/old.c" "$work/new.c"
	build new "${4:-libblixard.so.0}"
	"$source/scripts/abi" "$work/old" "$work/new" >"$work/said" 2>&1 || status=$?
	rm -r "$work/new"
	[ $status = "$1" ] || {
		echo "FAILED: $2: exit $status instead of $1"
		cat "$work/said"
		exit 1
	}
	echo "ok $status: $2"
}

source=$1
build old libblixard.so.0
changed 0 "a new function" '$a int blx_new(void) { return 0; }'
changed 0 "a new enumerator" 's/BLX_TWO/&, BLX_THREE/'
changed 0 "a new field at the end of a struct with a size" 's/long timeout;/& int more;/'
changed 0 "another field in an opaque struct" 's/int hidden;/long other; &/'
changed 1 "a new field before others" 's/int flags;/& int more;/'
changed 1 "a new field in a struct without a size" 's/const char \*name;/& int more;/'
changed 1 "a field of another type" 's/long timeout/int timeout/'
changed 1 "a parameter of another type" 's/int number/long number/'
changed 1 "an enumerator with another value" 's/BLX_ONE/BLX_ONE = 7/'
changed 1 "a function that is gone" '/blx_get/d'
changed 0 "a function that is gone, with another soversion" '/blx_get/d' libblixard.so.1
