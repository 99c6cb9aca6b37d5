#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Five members have three groups of three replicas. One group loses its majority for good. What is
# left gives a new cluster, and what is missing or damaged is named.
. "$(dirname "$0")/lib.sh"

names=(a b c d e)
users=$(seq 12)
run() { member "$1" --snapshot-entries 8; }
# each VERB VALUE: a line of a transaction for each account.
each() { for i in $users; do echo "$1 /acct/u$i/balance $2"; done; }
shards() { on "$1" shard status -o json | jq -e "$2"; }
is_spread() { shards "$1" '.settled and (.rules[0].owners | unique == [1, 2, 3])'; }
has_all() { for i in $users; do [ "$(on "$1" kv get "/acct/u$i/balance")" = "$2" ] || return 1; done; }
newest_of() { find "$1" -name 'snapshot-*.db' | sort | tail -n 1 | grep .; }
watch_one() { # NAME START
	timeout 20 "$BLIXARD" --socket "$dir/$1.sock" watch /acct/u1/balance --from "$2" --count 1 --position
}
position_at() { # NAME: the position after the last change
	watch_one "$1" "$(on "$1" kv get --consistent /acct/u1/balance -o json | jq .revision)" | cut -d' ' -f1
}
recover() { # NAME ARGUMENT...
	"$BLIXARD" recover --data-dir "$dir/$1" --name "$1" --member "$1=${at[a]}" "${@:2}"
}

found "${names[@]}"
for name in "${names[@]}"; do run "$name"; done
for name in "${names[@]}"; do ready "$name"; done
settled a
each put old | on a kv txn >/dev/null
on a snapshot save "$dir/backup.db" >/dev/null
on a kv put /:shards/acct '{"prefix":"/acct","slots":6,"groups":[1,2,3]}' >/dev/null
until_true 30 is_spread a
for round in 1 new; do each put "$round" | on a --timeout 20s kv txn >/dev/null; done
printf 'put-while /acct/u1/lock 1\nif-exists /acct/u1/balance\nend\n' | on a kv txn >/dev/null
position=$(position_at a)

mapfile -t holders < <(shards a '.groups[2].voters[]' | tr -d '"')
mapfile -t others < <(shards a '(.groups[0].voters - .groups[2].voters)[]' | tr -d '"')
[ "${#holders[@]}" -eq 3 ] || fail "group 2 is on ${holders[*]}"
last=${holders[0]}
for name in "$last" "${others[@]}"; do
	until_true 20 has_all "$name" new
	until_true 20 on "$name" kv get /acct/u1/lock
done
until_true 20 newest_of "$dir/$last/groups/2"

echo "-- group 2 loses its majority, and the system group keeps it"
crash "${holders[@]:1}"
until_true 30 on "$last" kv put /plain kept # the leader may be among the lost
diagnosed "group 2 has no leader" on "$last"
expect_soon 3 "recover --help" on "$last" --timeout 500ms cluster remove "${holders[1]}"
expect 5 "already in use" recover x --from "$dir/$last"
crash "$last" "${others[@]}"

echo "-- directories that lack the group are not enough"
without=(--from "$dir/${others[0]}" --from "$dir/${others[1]}")
expect 1 "/acct: 2 of 6 slots are lost: group 2 is in no directory" recover x "${without[@]}"
expect 5 "--accept-loss" recover x "${without[@]}" --i-understand
[ ! -e "$dir/x" ] || fail "the refused recovery made a directory"
expect 2 "is also in" recover x --from "$dir/$last" --from "$dir/$last"

echo "-- a backup supplies the lost slots, and only these"
expect 0 "missing (accepted)" recover x "${without[@]}" --from "$dir/backup.db" --accept-loss \
	--i-understand
run x
ready x
seen=$(for i in $users; do on x kv get "/acct/u$i/balance" && echo; done | sort -u | xargs)
[ "$seen" = "new old" ] || fail "the accounts have: $seen"
crash x

echo "-- a member with a damaged group does not start, and a recovery names the damage"
cp -a "$dir/$last" "$dir/rot"
printf 'XXXXXXXX' | dd of="$(newest_of "$dir/rot/groups/2")" bs=1 seek=5000 conv=notrunc status=none
rotten() { timeout 20 "$BLIXARD" node run --data-dir "$dir/rot" --socket "$dir/rot.sock"; }
expect 1 "is damaged; if the others have a majority, remove this member" rotten
rm -r "$dir/rot/groups/2"
expect 1 "is missing; if the others have a majority, remove this member" rotten
expect 1 "the log is read from its start" recover y "${without[@]}" --from "$dir/rot"
last_balance=$(grep -l balance "$dir"/rot/wal/*.seg | tail -n 1)
for segment in "$dir"/rot/wal/*.seg; do # all blocks before the last balance
	end=$(stat -c %s "$segment")
	[ "$segment" != "$last_balance" ] || end=$(grep -abo balance "$segment" | tail -n 1 | cut -d: -f1)
	dd if=/dev/zero of="$segment" bs=4096 seek=1 conv=notrunc count=$((end / 4096 - 1)) status=none
	[ "$segment" != "$last_balance" ] || break
done
expect 1 "group 2 of $last cannot be read" recover y "${without[@]}" --from "$dir/rot"
expect 5 "--accept-loss" recover y "${without[@]}" --from "$dir/rot" --i-understand

echo "-- all that is left gives every key, and the new cluster shards itself again"
expect 0 "1 of 3 voters were read: may be behind" recover y "${without[@]}" --from "$dir/$last" \
	--i-understand
run y
ready y
until_true 30 is_spread y
{ each if-value new && each put again; } | on y --timeout 20s kv txn >/dev/null
expect 1 "from before a recovery" watch_one y "$position"
expect 1 "from before a recovery" watch_one y "${position/,?:/,9:}" # a group that is gone
position=$(position_at y)
on y kv put /acct/u1/balance last >/dev/null
expect 0 "put /acct/u1/balance last" watch_one y "$position"
expect 0 "kept" on y kv get /plain
expect 0 "1" on y kv get --consistent /acct/u1/lock
on y kv rm /acct/u1/balance >/dev/null
expect 4 "" on y kv get --consistent /acct/u1/lock
