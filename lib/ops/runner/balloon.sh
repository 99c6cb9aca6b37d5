#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# microvm-balloon MIB: asks the guest to use that much memory, and prints how much it has.
set -euo pipefail
answer=$("${BLIXARD_HELPER:-blixard-helper}" vm --dir .. \
	--request "{\"verb\":\"balloon\",\"name\":\"${PWD##*/}\",\"size\":${1:?the size in MiB}}") ||
	{ echo "$answer" >&2 && exit 1; }
answer=${answer##*\"size\":}
echo "${answer%\}}"
