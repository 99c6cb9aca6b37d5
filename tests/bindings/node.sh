#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# node.sh API_JSON SCRIPT: runs a script with the koffi of scripts/deps. libuv's pool has one
# thread, so a call that takes it is noticed.
set -euo pipefail
modules=$(cd "$(dirname "$0")/../.." && pwd)/build-tools/node/node_modules
if ! command -v node >/dev/null || [ ! -d "$modules/koffi" ]; then
	echo "skipped: node or koffi is missing; run scripts/deps all" >&2
	exit 77
fi
BLIXARD_API_JSON=$1 NODE_PATH=$modules UV_THREADPOOL_SIZE=1 exec node "$2"
