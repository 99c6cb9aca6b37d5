#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A primary with shards is fenced while most voters of one group are down, and these come back first.
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/lib.sh"

up() {
	local name
	for name in "$@"; do
		member "$name"
	done
}
region_has() { on "$1" region status -o json | jq -e "$2"; } # MEMBER CONDITION
says() { [[ $("${@:2}" 2>&1) == *"$1"* ]]; }                 # TEXT COMMAND...

found a b c d e
found z
up a b c d e z
settled a
settled z
on a --timeout 60s shard add s /s --groups 1 --slots 16 --wait
on a --timeout 20s kv put /s/x 0
on a region token | on z --timeout 30s region follow - --wait

mapfile -t away < <(on a shard status -o json | jq -r '.groups[] | select(.group == 1) | .voters[:2][]')
mapfile -t rest < <(printf '%s\n' a b c d e | grep -vx -e "${away[0]}" -e "${away[1]}")
crash "${away[@]}"

echo "-- both clusters name the group that has not heard of the fence"
open="group 1 of the demoted cluster may still take writes"
expect 0 "until it is fenced" on z --timeout 20s region promote --force
diagnosed "$open" on z
expect_soon 6 "$open" on z --timeout 1s region status --wait
region_has z '.state == "fencing"'
until_true 20 region_has "${rest[0]}" '.state == "folding" and .unfenced_groups == [1]'
until_true 20 says "$open" on "${rest[0]}" --timeout 1s region demote
until_true 20 says "$open" on "${rest[0]}" doctor

echo "-- its voters take no write before they have heard group 0"
crash "${rest[@]}"
up "${away[@]}"
until_true 30 says "may have become the primary" on "${away[0]}" --timeout 2s kv put /s/x old

echo "-- the fence is complete when its slots are back"
up "${rest[@]}"
on z --timeout 60s region status --wait
until_true 20 region_has a '.state == "read-only" and .unfenced_groups == []'
expect 0 "" on a --timeout 20s region demote
expect 0 "0" on a --timeout 20s kv get /s/x --consistent
ready "${away[0]}"
expect 7 "is the primary since" on "${away[0]}" --timeout 20s kv put /s/x old
