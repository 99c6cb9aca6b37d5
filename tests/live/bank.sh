#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Transfers between accounts in eight groups on five members. In each round a slot moves, and
# members are killed or cut off. The sum is the same in every consistent cut, and in the end each
# acknowledged transfer was applied once.
#
# BLX_ROUNDS: how many (3); BLX_SEED.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/five.sh"
: "${BANK:?the path of live-bank}"
rounds=${BLX_ROUNDS:-3}
seed=${BLX_SEED:-$$}
RANDOM=$seed
echo "BLX_SEED=$seed BLX_ROUNDS=$rounds"

election_ms=400 # so that groups elect their leaders while a fault lasts
accounts=64
slots=32
cuts=0
sum_at() { # NAME TIMEOUT
	on "$1" --timeout "$2" sql -o json \
		"SELECT count(*) AS n, sum(CAST(value AS INTEGER)) AS sum FROM kv WHERE path GLOB '/bank/a*'"
}
judge() { # ANSWER
	[ "$1" = "{\"n\":$accounts,\"sum\":$((accounts * 1000))}" ] || fail "a cut has $1"
	cuts=$((cuts + 1))
}
# While members are away, a cut may be refused. It may never be wrong.
try_cuts() { # NAME
	local answer i
	for i in 1 2 3; do
		if answer=$(sum_at "$1" 700ms 2>/dev/null); then judge "$answer"; fi
	done
}
# Until the member reaches a leader of each group. After a cut, TCP may take seconds to try again.
takes_cut() { answer=$(sum_at "$1" 30s); }
await_cut() { # NAME
	until_true 60 takes_cut "$1"
	judge "$answer"
}
is_settled() { on "$1" --timeout 1s shard status -o json | jq -e '.settled and .warnings == []'; }

found_five
# So short a timeout also causes elections without a fault. These commands may be repeated.
seq -f 'put /bank/a%g 1000' 0 $((accounts - 1)) >"$dir/accounts"
until_true 30 on n1 kv txn "$dir/accounts"
until_true 60 on n1 --timeout 60s shard add bank /bank --groups 8 --slots $slots --wait
"$BANK" $accounts "unix:$dir"/n{1..5}.sock >"$dir/tellers" 2>"$dir/bank.log" &
bank=$!
pids+=("$bank")

for round in $(seq "$rounds"); do
	first=$((RANDOM % 5))
	victims=(n$((first + 1)))
	[ $((RANDOM % 3)) != 0 ] || victims+=(n$(((first + 1) % 5 + 1)))
	witness=n$(((first + 2) % 5 + 1))
	expect_soon 0 "" on "$witness" --timeout 30s shard move bank $((RANDOM % slots)) $((RANDOM % 8 + 1))
	sleep "0.$(printf %03d $((RANDOM % 350)))" # so that the fault meets any step of the move
	if [ $((round % 2)) = 1 ]; then
		crash "${victims[@]}"
		try_cuts "$witness"
		start "${victims[@]}"
	else
		for name in "${victims[@]}"; do cut_off "$name"; done
		try_cuts "$witness"
		for name in "${victims[@]}"; do mend "$name"; done
	fi
	for name in "${victims[@]}"; do ready "$name"; done
	try_cuts "${victims[0]}"
	until_true 60 is_settled "$witness"
	await_cut "$witness"
done

kill "$bank"
wait "$bank" || fail "the tellers have failed"
await_cut n1
total=0
while read -r teller done unknown; do
	applied=$(on n1 --timeout 30s kv get --consistent "/bank/t$teller" -o json | jq .version)
	[ "$applied" -ge "$done" ] && [ "$applied" -le $((done + unknown)) ] ||
		fail "teller $teller: $applied transfers applied, $done acknowledged, $unknown unknown"
	total=$((total + done))
done <"$dir/tellers"
[ "$total" -ge $((rounds * 5)) ] || fail "only $total transfers"
has_no_locks() { on n1 shard status -o json | jq -e 'all(.groups[]; .prepared == 0)'; }
until_true 20 has_no_locks
judge "$(sum_at n1 30s)"
for name in n1 n2 n3 n4 n5; do kill -0 "${pid_of[$name]}" || fail "$name has ended"; done
echo "ok: $rounds rounds, $total transfers, $cuts cuts," \
	"$(cat "$dir"/n?.log | grep -c 'moved from group') moves, namespaces: $has_net"
