#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# napi.sh CC...: the addon's own declarations of Node-API agree with the header of this node. The
# compiler compares the functions, and the assertions the values.
set -euo pipefail
header=$(dirname "$(realpath "$(command -v node || echo /usr/bin/node)")")/../include/node/node_api.h
if [ ! -f "$header" ]; then
	echo "skipped: the headers of node are missing; run scripts/deps all"
	exit 77
fi
own=$(dirname "$0")/../../bindings/node/addon/napi.h
grep -oE 'napi_\w+ = [0-9]+' "$own" | sed -E 's/(.*) = (.*)/_Static_assert(\1 == \2, "\1");/' |
	"$@" -std=c11 -Werror -fsyntax-only -DNAPI_VERSION=6 -include "$header" -include "$own" -x c -
# A function that the header lacks would only be declared anew.
grep -oE '^napi_status napi_\w+' "$own" | sed -E 's/.* (.*)/void *has_\1 = (void *)\1;/' |
	"$@" -std=c11 -Werror -fsyntax-only -DNAPI_VERSION=6 -include "$header" -x c -
