#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# One member that takes services, a second one that joins and goes: what every verb of the command
# prints with -o json is of its schema, and what it prints as text has no control bytes.
. "$(dirname "$0")/lib.sh"

found a
member a --election-timeout-ms 3000 --heartbeat-ms 50 --services --run-dir "$dir/run-a"
ready a
schema "$BLIXARD" "$dir" "$schemas" "$(port)"
