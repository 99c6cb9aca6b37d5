#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Three voters and two learners in three regions: the preferred leader, limited installs, and a
# client that keeps near its zone.
. "$(dirname "$0")/lib.sh"

run() { member "$@" --election-timeout-ms 600 --heartbeat-ms 30 --log-bytes 2000000; }
stop() { kill -9 "${pid_of[$1]}" && wait "${pid_of[$1]}" 2>/dev/null || true; }
now_ms() { echo $(($(date +%s%N) / 1000000)); }
zones_are() { [ "$(on a cluster members -o json | jq -r '[.members[].zone] | join(" ")')" = "$1" ]; }

echo "-- members get zones from their options and from the command"
expect 2 "a zone must be" "$BLIXARD" node run --data-dir "$dir/none" --socket none --zone "e u"
found a b c
run a --zone eu/a
run b --zone eu/b
run c
ready a
expect 0 "" on a node set c zone=us/a
expect 2 "a zone must be" on a node set c zone=us,a
until_true 20 zones_are "eu/a eu/b us/a"
soon 20 status_is a leader_reason elected || fail "no zone is preferred yet"

echo "-- the leader moves to the preferred zone, and returns after a transfer"
on a config set leader.stable_after 300ms >/dev/null
on a config set leader.prefer us,eu/b >/dev/null
until_true 20 status_is c leader_why "c (us/a) leads; its zone is the first choice"
term=$(status c term)
until_true 20 on a cluster transfer a
until_true 20 status_above c term $((term + 1))
until_true 20 status_is c leader_reason preferred

echo "-- two learners share the rate of installs"
rate=1000000
on a config set snapshot.install_rate $rate >/dev/null
head -c 500000 /dev/zero | tr '\0' x | on a kv put /big - >/dev/null
big=$(status c commit_index)
# The log keeps some entries behind a snapshot.
compacted() { on c bench --duration 200ms --writers 2 --size 1 && status_above c snapshot_index $((big + 100)); }
until_true 40 compacted
for name in d e; do
	at[$name]=127.0.0.1:$(port)
	join "$(invite a $name)" $name "${at[$name]}" &>/dev/null
done
began=$(now_ms)
run d --zone ap/a
run e --zone ap/b
for name in d e; do
	ready $name
	status_above $name counters.snapshots_installed 0 || fail "$name has installed no snapshot"
done
took=$(($(now_ms) - began))
[ $took -ge 900 ] || fail "six pieces of 250 kB in $took ms, though only two may come at once"
echo "ok: $took ms"
until_true 20 zones_are "eu/a eu/b us/a ap/a ap/b"

echo "-- a group has its own preferred zone"
on a config set leader.prefer.1 eu/a >/dev/null
on a shard add s /s --groups 2 >/dev/null
leaders_are() { [ "$(on c shard status -o json | jq -r '[.groups[].leader] | join(" ")')" = "$1" ]; }
until_true 20 leaders_are "c a c"
expect 0 "leader of group 1: a (eu/a) leads" on c shard status

echo "-- a client uses the nearest member, and its watch survives the way there and back"
"$BLIXARD" client enroll --token "$(invite a alice client)" --credentials "$dir/alice" &>/dev/null
alice() { "$BLIXARD" --credentials "$dir/alice" "$@"; }
asks() { [ "$(alice --zone "$1" cluster status -o json | jq -r .name)" = "$2" ]; }
until_true 20 asks ap/b e
BLIXARD_ZONE=ap/a "$BLIXARD" --credentials "$dir/alice" watch /w --count 3 \
	--from $(($(status c revision) + 1)) >"$dir/events" &
watcher=$!
pids+=("$watcher")
uses() { [ "$(ss -Htnp state established | awk "/pid=$watcher,/ { print \$4 }")" = "${at[$1]}" ]; }
until_true 20 uses d
on a kv put /w one >/dev/null
stop d
until_true 20 uses e
on a kv put /w two >/dev/null
run d --zone ap/a
until_true 20 uses d
stop e
on a kv put /w three >/dev/null
until_true 20 grep -q three "$dir/events"
wait "$watcher" || fail "the watch has failed"
[ "$(grep -oE 'one|two|three' "$dir/events" | xargs)" = "one two three" ] || fail "$(cat "$dir/events")"

echo "-- the second zone leads while the first is away"
stop c
until_true 20 status_is b leader_why \
	"b (eu/b) leads; c (us/a) is preferred, but is unreachable, lags or has a full disk"
prints cluster-status on b cluster status -o json
