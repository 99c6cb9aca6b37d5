#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# node.sh API_JSON SCRIPT: runs a script with the koffi of scripts/deps.
set -euo pipefail
modules=$(cd "$(dirname "$0")/../.." && pwd)/build-tools/node/node_modules
if ! command -v node >/dev/null || [ ! -d "$modules/koffi" ]; then
	echo "skipped: node or koffi is missing; run scripts/deps all" >&2
	exit 77
fi
BLIXARD_API_JSON=$1 NODE_PATH=$modules exec node "$2"
