#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Checks all states of the model of the order of locks. Each mutant must deadlock, or starve a client.
set -euo pipefail
model="$(cd "$(dirname "$0")/../.." && pwd)/docs/models/lock_order.pml"
command -v spin >/dev/null || {
	echo "skipped: there is no spin; scripts/deps installs it"
	exit 77
}
dir="$(mktemp -d /tmp/blixard-model-XXXXXX)"
trap 'rm -rf "$dir"' EXIT
cd "$dir"

# The output must have the text. Cycles are searched under weak fairness, which costs a group.
expect() { # once|forever MUTANT TEXT
	local defines=(-DGROUPS=3) flags=(-DSAFETY) options=()
	if [ "$1" = forever ]; then
		defines=(-DGROUPS=2 -DFOREVER) flags=(-DNFAIR=3) options=(-a -f)
	fi
	spin "${defines[@]}" -DMUTANT="$2" -a "$model"
	cc -w "-O$(($2 == 0))" "${flags[@]}" -DNOREDUCE -DMEMLIM=2000 -o pan pan.c
	./pan -w22 -m1000000 "${options[@]}" >out 2>&1 || true
	if ! grep -q "$3" out || { [ "$2" = 0 ] && grep -q "Search not completed\|too small" out; }; then
		cat out
		echo "$1, MUTANT=$2: expected \"$3\""
		exit 1
	fi
	echo "$1, MUTANT=$2: $(grep "states, stored" out)"
}

expect once 1 "invalid end state (at"
expect once 2 "invalid end state (at"
expect once 5 "invalid end state (at"
expect forever 3 "acceptance cycle (at"
expect forever 4 "acceptance cycle (at"
expect once 0 "errors: 0"
expect forever 0 "errors: 0"
