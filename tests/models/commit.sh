#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Checks all states of the model of transactions over groups. Each mutant must fail, and each event
# must be reached.
set -euo pipefail
model="$(cd "$(dirname "$0")/../.." && pwd)/docs/models/commit.pml"
command -v spin >/dev/null || {
	echo "skipped: there is no spin; scripts/deps installs it"
	exit 77
}
dir="$(mktemp -d /tmp/blixard-model-XXXXXX)"
trap 'rm -rf "$dir"' EXIT
cd "$dir"
spin -DFROM_ENVIRONMENT -DCOPIED="${COPIED:-1}" -a "$model"
cc -w -O1 -DSAFETY -DNOREDUCE -DMEMLIM=2000 -o pan pan.c

# The output must have the text.
expect() { # MUTANT REACH TEXT
	MUTANT="$1" REACH="$2" ./pan -w20 >out 2>&1 || true
	grep -q "$3" out || {
		cat out
		echo "MUTANT=$1 REACH=$2: expected \"$3\""
		exit 1
	}
}

for i in {1..15}; do expect "$i" 0 "pan:1: assertion violated"; done
for i in {1..6}; do expect 0 "$i" "pan:1: assertion violated.*reach==$i"; done
expect 0 0 "errors: 0"
if grep "Search not completed\|too small" out; then
	exit 1
fi
grep "states, stored" out
