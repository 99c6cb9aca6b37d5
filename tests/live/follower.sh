#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The chores of an operator at a follower cluster: other members, a backup, and a recovery.
. "$(dirname "$0")/lib.sh"

has() { [ "$(on "$1" kv get "$2")" = "$3" ]; } # MEMBER PATH VALUE
knows_only() { [ "$(on a region pairs | awk 'NR > 1 { print $3 }')" = "$1" ]; }
recover() { # FILE
	"$BLIXARD" recover --from "$dir/$1" --data-dir "$dir/r" --name r \
		--member "r=127.0.0.1:$(port)" "${@:2}"
}

found a
found b
member a
member b
settled a
settled b
on a kv put /x 1
on a region token | on b --timeout 20s region follow - --wait

echo "-- its only voter is replaced, and the new one goes on"
address=127.0.0.1:$(port)
join "$(invite b c)" c "$address"
member c
ready c
promotes() { on b cluster promote c || [ $? = 5 ]; } # an attempt that timed out may have done it
until_true 20 promotes
until_true 20 status_is c role voter
until_true 20 has c /x 1
is_known() { on a region pairs | grep -F "$address"; }
until_true 20 is_known
expect 0 "" on c --timeout 20s cluster remove b
until_true 20 knows_only "$address"
on a kv put /x 2
until_true 20 has c /x 2

echo "-- its backup makes a primary, with a warning"
on a snapshot save "$dir/a.db"
[[ $(recover a.db 2>&1) != *"not the primary"* ]] || fail "a warning for the primary's backup"
on c snapshot save "$dir/c.db"
expect 0 "was not the primary" recover c.db --i-understand
member r
ready r
until_true 20 has r /x 2
expect 0 "" on r --timeout 20s kv put /x 3
