#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Five members with a sharded prefix: the verbs of shards, quotas and access rules, a group without
# a quorum, members that are lost or leave, and a restart of all.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/five.sh"

keys=900
via=n1 # the member that is asked
b() { on "$via" --timeout 30s "$@"; }
shards() { b shard status -o json | jq -r "$@"; }
holds() { shards -e "$@"; }
check() { holds "$1" >/dev/null || fail "not $1: $(b shard status)"; }
settle() { expect 0 "settled" b shard status --wait; }
group_of() { [[ $(b kv locate "$1") =~ group\ ([0-9]+) ]] && echo "${BASH_REMATCH[1]}"; }
key_in() { # GROUP
	local i=1
	until [ "$(group_of "/acct/u$i")" = "$1" ]; do i=$((i + 1)); done
	echo "/acct/u$i"
}
txn() { printf '%s\n' "${@:2}" | $1 kv txn; } # RUNNER LINE...
# Each of these keys has the last part of its name as its value. One transaction reads them all.
has_all() { # NAME...
	local got
	got=$(printf 'get /acct/%s\n' "$@" | b kv txn -o json | jq -r '.results[].value')
	[ "$got" = "$(printf '%s\n' "$@")" ] || fail "keys are lost: $(b shard status)"
}
names=($(seq -f 'u%g' $keys))

found_five

echo "-- a rule takes existing keys along, and says what holds it up"
for name in "${names[@]}"; do echo "put /acct/$name $name"; done | b kv txn >/dev/null
expect 0 "group 0, leader n" b kv locate /acct/alice
status_is n1 shards null || fail "a cluster without rules has shards"
expect 0 "" b kv put /acct/brief 1 --ttl 10m
expect 0 "shard status" b shard add acct /acct --groups 3
until_true 20 holds '.pending[0].reason == "obstacle"'
expect_soon 6 "links /acct/brief with" on n2 --timeout 300ms shard status --wait
expect 0 "" b kv rm /acct/brief
expect 0 "" b shard add acct /acct --groups 3 --wait
check '[.groups[].slots] | .[0] == 0 and (.[1:] | sort) == [85, 85, 86]'
check '[.groups[1:][].voters | length] == [3, 3, 3] and .warnings == []'
expect 0 "slot 92 of 256, group" b kv locate /acct/alice/balance # as in docs/operate/shards.md
expect 0 "acct  /acct   1      8" b shard map
expect 0 "shards: 4 groups, 0 without a leader" b cluster status
expect 0 'blixard_group_voters{group="3"} 3' b metrics
has_all "${names[@]}"

echo "-- each member lists all groups, and reads what was written through it"
expect 0 "" b view declare accounts '/acct/*'
for via in n5 n4 n3 n2 n1; do
	txn b "put /acct/alice/$via 1" "put /acct/bob/$via 1" "put /acct/carol/$via 1" >/dev/null
	[ "$(b kv ls --tree /acct | grep -c "/$via$")" = 3 ] || fail "$via lacks its transaction"
	expect 0 "" b kv put "/acct/alice/$via" 2
	expect 0 '"value":"2"' b kv ls --values /acct/alice --after "n$((${via#n} - 1))" --limit 1 -o json
	[ "$(b kv ls /acct -o json | jq -c '[(.entries | length), [.revisions[].group]]')" = \
		"[$((keys + 3)),[0,1,2,3]]" ] || fail "$via lists other keys"
	until_true 10 b view get accounts --consistent
	expect 0 "\"count\":$keys" b view get accounts -o json
done
expect 0 "" b view rm accounts
for name in alice bob carol; do expect 0 "" b kv rm -r /acct/$name; done

echo "-- rules that conflict are refused"
expect 5 "another rule" b shard add acct /acct --groups 2
expect 2 "overlaps /acct, that of /:shards/acct" b shard add other /acct/u1 --groups 1
expect 2 "cannot be changed" b kv put /:shards/acct '{"prefix":"/acct","slots":8,"groups":[1]}'
expect 2 'nor below "/:"' b shard add other /:nodes --groups 1
expect 2 "too few for 3 groups" b shard add other /other --groups 3 --slots 2
expect 2 "different numbers" b shard add other /other --numbers 1-3,2
expect 2 "such as 1,4-6" b shard add other /other --numbers 1,
expect 2 "has no group 4" b shard move acct 0 4
expect 2 "cannot move to group 0" b shard move acct 0 0
expect 2 "not by its prefix" b shard rm /acct
expect 2 "0 to 255" b shard move acct 256 1
expect 4 "no shard rule" b shard rebalance other
mapfile -t lines < <(for i in $(seq 16); do
	echo "put /:shards/r$i {\"prefix\":\"/r$i\",\"groups\":[1]}"
done)
expect 2 "at most 16" txn b "${lines[@]}"

echo "-- the fourth group takes at most 1/4 + 5 % of the keys, and no others move"
before=$(shards -c '.rules[0].owners')
expect 0 "" b shard rebalance acct --groups 4 --wait
check "[$before, .rules[0].owners] | transpose | all(.[0] == .[1] or .[1] == 4)"
until_true 10 holds "[.groups[1:][].keys] | add == $keys"
check ".groups[4].keys | . > 0 and . <= $keys * 0.30"

echo "-- a slot moves to the group that it is pinned to"
to=$(($(group_of /acct/alice) % 4 + 1))
expect 0 "" b kv put /acct/alice/why before
expect 0 "" b shard move acct 92 $to --wait
expect 0 "group $to," b kv locate /acct/alice
expect 0 "" b kv rm /acct/alice/why
[ "$(b why /acct/alice/why -o json | jq -c '[.changes[].created]')" = "[true,false]" ] ||
	fail "why does not follow a key over a move: $(b why /acct/alice/why 2>&1)"
expect 0 "" b shard rebalance acct --wait
check '.rules[0] | .pinned == [] and .groups == [1, 2, 3, 4]'
one=$(key_in 1)
two=$(key_in 2)

echo "-- a transaction over groups says no more than it knows"
expect 5 "else-branch shows why" txn b "if-absent $two" "put /plain x"
expect 0 "$two/tied created" txn b "put-while $two/tied x" "if-exists $two" end "rm /plain"
expect 0 "" b kv rm "$two/tied"

echo "-- quotas, for each group and for all"
fresh=0
# The groups learn their limits a moment after the setting.
is_refused() { # PATH
	local status=0
	b kv put "$1/new$((++fresh))" x || status=$?
	[ $status = 7 ]
}
until_true 10 holds "[.groups[1:][].keys] | add == $keys"
expect 0 "" b config set groups.quota_keys 100
until_true 10 is_refused "$one"
expect 7 "group 1 is full" txn b "put /plain x" "put $one/more x"
expect 4 "" b kv get --consistent /plain
expect 0 "" b kv put /plain x
expect 0 "" b kv put "$one" "${one##*/}"
expect 0 "" b config unset groups.quota_keys
until_true 10 b kv put "$one/more" x
expect 0 "" b config set quota.keys $keys # no single group has half of that
until_true 10 is_refused "$two"
until_true 10 is_refused /plain
[ "$(b status -o json | jq .keys)" -ge $keys ] || fail "status counts only group 0"
expect 1 "quota.keys is $keys" b doctor
expect 0 "" b config unset quota.keys
until_true 10 b kv put "$two/more" x
until_true 10 b kv put /more x # group 0 has a limit of its own, too

if [ "$(id -u)" = 0 ]; then
	echo "-- access rules hold in every group, and for a transaction over two"
	user() {
		setpriv --reuid=1234 --regid=1234 --clear-groups \
			"$BLIXARD" --socket "$dir/$via.sock" --timeout 30s "$@"
	}
	chmod 755 "$dir"
	chmod 666 "$dir"/*.sock
	expect 0 "" b acl set one uid:1234 "$one/**" list,read,write
	expect 0 "" b config set acl.enabled 1
	for name in n{1..5}; do # the groups of each member obey the rules once it has applied them
		until_true 20 on "$name" kv get --consistent /:config/acl.enabled
	done
	for via in n5 n4 n3 n2 n1; do
		until_true 10 user kv put "$one/own" 1
		expect 7 'no right to "write"' user kv put "$two/own" 1
		expect 7 'no right to "read"' user kv get "$two"
		expect 7 "access rules hide" user kv get "$one/own" "$two"
		user kv ls --tree /acct >"$dir/listed"
		grep -q "^${one##*/}/own$" "$dir/listed" || fail "$via hides the user's key"
		! grep -qv "^${one##*/}\b" "$dir/listed" || fail "$via lists keys of others"
	done
	expect 7 "$two/own" txn user "put $one/own 2" "put $two/own 2"
	expect 0 "1" user kv get --consistent "$one/own"
	expect 0 "group 1" user kv locate "$one"
	expect 7 'no right to "read"' user kv locate "$two"
	expect 7 'no right to "read"' user shard status
	expect 0 "" b acl set two uid:1234 "$two/**" write
	expect 0 "" b acl set shards uid:1234 '/:shards/**' read,write
	until_true 10 txn user "put $one/own 2" "put $two/own 2"
	expect 0 "2" b kv get --consistent "$two/own"
	expect 0 '"keys":null' user shard status --consistent -o json
	expect 7 'no right to "admin"' user shard rm acct
fi

echo "-- a group works while another has no quorum"
settle
# Two voters of group j, of which group k has at most one.
read -r j k x y < <(shards '.groups[1:] | first(.[] as $j | .[] as $k |
	($j.voters - $k.voters)[0] as $x | select($x != null) |
	"\($j.group) \($k.group) \($x) \(($j.voters - [$x])[0])")')
in_j=$(key_in "$j")
in_k=$(key_in "$k")
via=$(shards ".groups[0].voters - [\"$x\", \"$y\"] | .[0]")
cut_off "$x"
cut_off "$y"
until_true 20 holds "any(.pending[]; .reason == \"no-quorum\" and .group == $j)"
until_true 20 b kv put "$in_k/during" 1
expect 0 "1" b kv get --consistent "$in_k/during"
says() { [[ $(on "$via" --timeout 1s "${@:2}" 2>&1) == *"$1"* ]]; } # TEXT WORD...
until_true 20 says "knows no leader of group $j" kv put "$in_j/during" 1
barriers() { b metrics | grep '^blixard_requests_total.*"barrier"' | grep -vi '"\(blx_\)\?ok"' || true; }
failed=$(barriers)
expect 0 "" b kv put "$in_k/during" 1
[ "$(barriers)" = "$failed" ] || fail "a write to group $k has waited for group $j"
expect 0 "during" b kv ls --consistent "$in_k"
if on "$via" --timeout 500ms kv ls --consistent /acct >/dev/null 2>&1; then
	fail "a list has left out group $j"
fi
expect 0 "$x is not heard" b shard status
expect 0 "blixard_group_has_leader{group=\"$j\"} 0" b metrics
until_true 20 says "may need $x for a majority" cluster remove "$x"
mend "$x"
mend "$y"
until_true 30 b kv put "$in_j/during" 2
via=n1

echo "-- a member that is lost for good is replaced in all its groups, under load"
for name in n{1..5}; do # after a cut, TCP may take seconds to try again
	until_true 30 on "$name" kv ls --consistent /acct --limit 1
done
until_true 30 holds '.settled and .warnings == []'
check 'any(.groups[1:][]; .voters | index("n5"))'
expect 0 "" b config set groups.repair_after 1s
# A member refuses at once while a group has had no leader for two election timeouts, as after a
# split vote. No other failure is repeated.
write() { # NAME: until the file "stop" exists
	local i=0 said
	until [ -e "$dir/stop" ] || [ $((++i)) -gt 400 ]; do
		until said=$(txn "on $1 --timeout 30s" "put /acct/$1a$i $1a$i" "put /acct/$1b$i $1b$i" 2>&1); do
			[[ $said == *"knows no leader"* ]] || fail "$said"
			sleep 0.1 # until the next round of the election
		done
		printf '%s\n' "$1a$i" "$1b$i" >>"$dir/written.$1"
		sleep 0.02 # a steady load, not the greatest
	done
}
writers=()
for name in n1 n2; do
	write $name &
	writers+=($!)
	pids+=($!)
done
until_true 10 test -s "$dir/written.n1"
crash n5
until_true 30 holds '.settled and all(.groups[1:][].voters; length == 3 and (index("n5") | not))'
for name in n1 n2; do until_true 30 on "$name" kv ls --consistent /acct --limit 1; done
touch "$dir/stop"
for pid in "${writers[@]}"; do wait "$pid" || fail "a write has failed"; done
for name in n1 n2; do has_all $(<"$dir/written.$name"); done
expect 0 "" b config unset groups.repair_after
expect 0 "done" b cluster remove n5

echo "-- groups follow groups.replicas, also onto a member whose removal was refused"
for count in 4 3; do
	expect 0 "" b config set groups.replicas $count
	settle
	check "all(.groups[1:][].voters; length == $count)"
done

echo "-- a learner gives up its replicas, and so does a member that leaves"
b cluster transfer n1 >/dev/null 2>&1 || status_is n1 leader n1 || fail "n1 does not lead"
expect 0 "its replicas move" b cluster demote n4
settle
check 'all(.groups[1:][].voters; sort == ["n1", "n2", "n3"])'
expect 0 "" b config set groups.learners 1
expect 0 "done" on n3 --timeout 30s cluster leave
check 'all(.groups[1:][].voters; index("n3") | not)'
settle
check 'all(.groups[1:][].voters; sort == ["n1", "n2", "n4"])'

echo "-- a restart of all members keeps everything"
before=$(shards -c .rules)
crash n1 n2 n3 n4
start n1 n2 n4
until_true 30 b shard status --wait
until_true 30 b kv ls --consistent /acct --limit 1
check ".rules == $before"
has_all "${names[@]}"
has_all $(<"$dir/written.n2")

echo "-- without the rule all keys are in group 0 again"
expect 0 "" b shard rm acct --wait
check '.rules == []'
until_true 10 holds '[.groups[1:][].keys] | add == 0'
has_all "${names[@]}"

echo "-- a tree in several groups is removed in parts"
expect 0 "" b shard add acct /acct --groups 2 --wait
expect 2 "" b kv rm -r /
expect 0 "in parts" b kv rm -r /acct
expect 4 "" b kv get --consistent /acct
