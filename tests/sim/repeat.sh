#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# repeat.sh SIMULATOR: the line "repeat:" of a failure gives the same failure, word for word.
set -euo pipefail
simulator=$1

repeats() { # OPTION...
	local seed output least command
	seed=$("$simulator" "$@" --seeds 1..300 | sed -n 's/^seed \([0-9]*\): .*/\1/p')
	output=$("$simulator" "$@" --seed "$seed")
	least=$(sed -n 's/^  least: //p' <<<"$output")
	read -ra command <<<"${output#*"  repeat: $simulator "}"
	echo "${command[*]}"
	{ "$simulator" "${command[@]}" || true; } | grep -xF "FAILED: $least"
}

repeats --mutate alone --services --colocation
# The scenario changes the sizes that the options give.
repeats --mutate no-commit --site --scenario restore --faults kill --chaos-ms 3000
