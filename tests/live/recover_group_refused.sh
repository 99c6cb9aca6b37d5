#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# "recover --group" refuses where lost entries could harm more than the keys of the group, and the
# test does what the messages say.
. "$(dirname "$0")/lib.sh"

run() {
	local name
	for name in "$@"; do
		member "$name" --election-timeout-ms 500
	done
	for name in "$@"; do ready "$name"; done
}
shards() { on "$1" shard status -o json | jq -er "$2"; }
recover() { "$BLIXARD" recover --group "$1" --data-dir "$dir/$2" "${@:3}"; }
is_refused() { # GROUP NAME TEXT: and nothing is written
	local before
	before=$(find "$dir/$2" -type f -printf '%p %T@\n' | sort)
	expect 5 "$3" recover "$1" "$2" --i-understand
	[ "$before" = "$(find "$dir/$2" -type f -printf '%p %T@\n' | sort)" ] || fail "$2 has changed"
}
advice='stop all members, and run "blixard recover"'
recover_all() { # NAME...: and the new cluster has the values
	local name from=()
	for name in "$@"; do from+=(--from "$dir/$name"); done
	rm -rf "$dir/new"
	expect 0 "" "$BLIXARD" recover "${from[@]}" --data-dir "$dir/new" --name new \
		--member "new=127.0.0.1:$(port)" --i-understand
	run new
	expect 0 1 on new --timeout 20s kv get --consistent /s/kept
	expect 0 2 on new --timeout 20s kv get --consistent /plain
	stop new
}

echo "-- two groups of two voters lose one each"
found a b c
run a b c
on a --timeout 20s config set groups.replicas 2 >/dev/null
on a --timeout 20s kv put /:shards/s '{"prefix":"/s","slots":2,"groups":[1]}' >/dev/null
on a --timeout 20s kv put /:shards/services '{"prefix":"/:services","slots":2,"groups":[2]}' >/dev/null
until_true 60 shards a '.settled and ([.rules[].owners[]] | unique == [1, 2]) and
	all(.groups[1:][]; .voters | length == 2)'
on a --timeout 20s kv put /s/kept 1 >/dev/null
# Every member has a replica of the group of services, also the one that is not its voter.
lost=$(shards a '(.groups[1].voters - (.groups[1].voters - .groups[2].voters))[0]')
of_values=$(shards a "(.groups[1].voters - [\"$lost\"])[0]")
of_services=$(shards a "(.groups[2].voters - [\"$lost\"])[0]")
listener=$(shards a '(.groups[0].voters - .groups[2].voters)[0]')
left=("$of_services" "$listener")
crash "$lost"
until_true 30 shards "$listener" '.groups[1].leader == null and .groups[2].leader == null'
until_true 30 on "$listener" kv put /plain 1
expect 0 "" on "$listener" --timeout 30s cluster remove --force "$lost"
on "$listener" --timeout 20s kv put /plain 2 >/dev/null
stop "${left[@]}"

echo "-- wrong arguments"
expect 2 '--group "one": must be a number' recover one "$of_values"
expect 2 "takes no --from" recover 1 "$of_values" --from "$dir/a"

echo "-- a member that is no voter, and a group with services"
is_refused 2 "$listener" "is none of its voters; run this at a voter that is left"
is_refused 2 "$of_services" "it has services, whose owners it may have forgotten; $advice"
expect 1 "would make" recover 1 "$of_values"

recover_all "${left[@]}"

echo "-- a cluster that is demoted"
run "${left[@]}"
is_demoted() {
	on "$listener" --timeout 1s region demote || true # it waits for the lost groups
	status_is "$of_values" region.role demoted
}
until_true 30 is_demoted
stop "${left[@]}"
is_refused 1 "$of_values" "this cluster is not the primary; let a new, empty cluster follow"

echo "-- the replica that is left has missed a move of slots"
names=(v w x y z)
found "${names[@]}"
run "${names[@]}"
on v --timeout 60s shard add s /s --groups 2 --slots 3 --wait >/dev/null
on v --timeout 20s kv put /s/kept 1 >/dev/null
# The group with two slots gives one away, and gets none in exchange.
group=$(shards v '.rules[0].owners | sort[1]')
mapfile -t voters < <(shards v ".groups[$group].voters[]")
mapfile -t left < <(shards v "(.groups[0].voters - .groups[$group].voters)[]")
last=${voters[0]}
until_true 20 on "$last" kv get /s/kept
slot=$(shards v ".rules[0].owners | index($group)")
crash "$last"
until_true 30 on "${left[0]}" kv put /plain 1
on "${left[0]}" --timeout 20s shard move s "$slot" "$((3 - group))" >/dev/null
until_true 60 shards "${left[0]}" ".move == null and .rules[0].owners[$slot] != $group"
crash "${voters[@]:1}"
run "$last"
until_true 30 shards "$last" ".groups[$group].leader == null"
for name in "${voters[@]:1}"; do
	expect 0 "" on "$last" --timeout 30s cluster remove --force "$name"
done
on "$last" --timeout 20s kv put /plain 2 >/dev/null
crash "$last" "${left[@]}"
is_refused "$group" "$last" "may have missed a move of slots; $advice"
recover_all "$last" "${left[@]}"
