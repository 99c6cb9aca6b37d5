#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# node.sh API_JSON SCRIPT ARGUMENT...: runs a script, with the koffi of "scripts/deps all" if that is
# there. libuv's pool has one thread, so a call that takes it is noticed.
set -euo pipefail
modules=$(cd "$(dirname "$0")/../.." && pwd)/build-tools/node/node_modules
if ! command -v node >/dev/null; then
	echo "skipped: node is missing; run scripts/deps ci" >&2
	exit 77
fi
BLIXARD_API_JSON=$1 NODE_PATH=$modules${NODE_PATH:+:$NODE_PATH} UV_THREADPOOL_SIZE=1 exec node "${@:2}"
