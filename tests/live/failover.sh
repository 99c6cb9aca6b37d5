#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Two clusters of three members behind a long link take turns as the primary; see failover.py.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/rig/regions.sh"

regions_up 3 rtt=80 loss=0.1
regions_found a1 a2 a3
regions_found b1 b2 b3
python3 -B "$(dirname "$0")/failover.py" "$dir" "$regions" || fail "see above"
