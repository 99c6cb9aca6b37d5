#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# examples.sh FENCING: the simulator finds the missing fence, and another process replays the run
# exactly. With the fence, that run and others pass.
set -euo pipefail
status=0
found=$("$1" unfenced) || status=$?
echo "$found"
[ "$status" = 1 ]
[[ $found =~ seed\ ([0-9]+),\ skipped\ (0x[0-9a-f]+):.*twice ]]
run=("${BASH_REMATCH[@]:1}")
[ "$("$1" unfenced "${run[@]}")" = "$found" ]
"$1" fenced "${run[@]}" >/dev/null
"$1" fenced 10
