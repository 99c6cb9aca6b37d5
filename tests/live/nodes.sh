#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Three members that take services: their records, health when one stands still, a new leader that
# fails nobody, drain and labels, and how little an idle cluster writes.
. "$(dirname "$0")/lib.sh"

names=(a b c)
found "${names[@]}"
for name in "${names[@]}"; do
	# An election makes all nodes Healthy again and writes to the log, so none may come unasked.
	member "$name" --election-timeout-ms 2000 --services --run-dir "$dir/run-$name"
done
is_connected() { on "$1" cluster status -o json | jq -e '.caught_up and all(.members[]; .connected)'; }
for name in "${names[@]}"; do until_true 30 is_connected "$name"; done
is_paused() { [ -z "$(grep -L "^State:.T" "/proc/$1"/task/*/status)" ]; } # PID: all of its threads
pause() { # NAME
	kill -STOP "${pid_of[$1]}"
	until_true 10 is_paused "${pid_of[$1]}"
}
field() { # NODE FIELD
	on a node show "$1" --consistent -o json | jq -c ".$2"
}
field_is() { [ "$(field "$1" "$2")" = "$3" ]; }
until_field() { # NODE FIELD VALUE
	soon 20 field_is "$@" || fail "$1: $2 is $(field "$1" "$2"), not $3"
}

echo "-- each member is a node"
for name in "${names[@]}"; do until_field "$name" status '"Active"'; done
[ "$(field a cpu)" = "$(($(nproc) * 1000))" ] || fail "cpu: $(field a cpu)"
[ "$(field a memory)" -gt 100 ] || fail "memory: $(field a memory)"
field a capabilities | grep -q "$(uname -m)" || fail "capabilities: $(field a capabilities)"
[ "$(on b node ls --consistent -o json | jq -r 'keys | join(" ")')" = "a b c" ] || fail "not the three"
expect 0 "Healthy; voters that may still fail: 1" on b health

echo "-- a function of another member"
for name in "${names[@]}"; do expect 0 "hello" on a debug rpc "$name" ping hello; done
expect 0 '{"value":"x"}' on b debug rpc c ping x -o json
expect 4 "there is no member nobody" on a debug rpc nobody ping
expect 1 'c serves no function "nothing"' on a debug rpc c nothing
pause c
expect 6 "may have been" on a --timeout 1s debug rpc c ping x
kill -CONT "${pid_of[c]}"
ready c

echo "-- any member says when each was heard last, and what is free on it"
heard() { # ASKED NODE
	on "$1" node show "$2" -o json | jq '.last_heartbeat // 0'
}
heard_after() { [ "$(heard "$1" "$2")" -gt "$3" ]; } # ASKED NODE SECONDS
for asked in a b c; do
	for name in "${names[@]}"; do
		until_true 10 heard_after "$asked" "$name" $(($(date +%s) - 4))
	done
done
until_true 10 heard_after b c "$(heard b c)"
[ "$(field a health)" = '"Healthy"' ] || fail "health is not written out"
expect 0 "CPU-FREE" on b node ls

echo "-- drained, and labelled"
next_revision() { # NODE
	on "$1" sql --consistent "SELECT max(revision) + 1 AS r FROM kv" -o json | jq .r
}
from=$(next_revision a)
expect 0 "" on a node label b disk=ssd rack=7
expect 0 'node b changed: labels none -> {"disk":"ssd","rack":"7"}' on b events --from "$from" --count 1
expect 0 "" on a node label b rack=
[ "$(field b labels)" = '{"disk":"ssd"}' ] || fail "labels: $(field b labels)"
expect 0 "" on a node set b cpu=1500 taints=gpu,old zone=east
[ "$(on a node show b --consistent -o json | jq -c '[.cpu, .taints, .zone, .fixed]')" = '[1500,["gpu","old"],"east",["cpu"]]' ] ||
	fail "set: $(on a node show b -o json)"
expect 5 "has taints that are not tolerated: gpu old" on a place why-not b
sleep 2.5 # the member looks at its record now and then
[ "$(field b cpu)" = 1500 ] || fail "cpu does not stay as it was set: $(field b cpu)"
expect 0 "" on a node set b cpu= taints= zone=
until_field b cpu "$(($(nproc) * 1000))"
until_field b taints '[]'
expect 2 "must be a size" on a node set b memory=lots
expect 2 "must be cpu, memory" on a node set b color=red
expect 0 "" on a node drain b
until_field b status '"Draining"'
expect 5 "is Draining" on a place why-not b
expect 2 "KEY=VALUE" on a node label b disk
expect 4 "not found" on a node drain nobody
sleep 1.5 # the leader looks once a second, and must not undo it
[ "$(field b status)" = '"Draining"' ] || fail "it does not stay drained"
expect 0 "" on a node undrain b
until_field b status '"Active"'

echo "-- what is reserved, and what it is for, counts once"
cpus=$(field a cpu)
expect 0 "revision" on a kv put /:reservations/r1 '{"node":"a","cpu":100,"memory":1,"state":"Bound"}'
expect 0 "revision" on a kv put /:services/r1 '{"state":"Running","node":"a","cpu":70,"memory":5}'
[ "$(on a node ls --consistent -o json | jq .a.cpu_free)" = "$((cpus - 100))" ] || fail "free: $(on a node ls -o json)"
[ "$(field a memory_free)" = "$(($(field a memory) - 5))" ] || fail "free: $(field a memory_free)"
expect 0 "" on a kv rm /:reservations/r1
expect 0 "" on a kv rm /:services/r1

echo "-- idle, it writes nothing"
on a node ls --consistent >/dev/null # a has applied the writes above
before=$(on a cluster status -o json | jq .applied_index)
sleep 5 # idle: that is what is measured
wrote=$(($(on a cluster status -o json | jq .applied_index) - before))
[ "$wrote" -lt 3 ] || fail "$wrote entries in 5 s"
echo "ok: $wrote entries in 5 s"

echo "-- one that stands still is Degraded, then Failed, and comes back"
on a config set health.degraded_after 3s >/dev/null
leader=$(status a leader)
still=a
[ "$leader" != a ] || still=b
asked=c
[ "$leader" != c ] && [ "$still" != c ] || asked=$leader
from=$(next_revision "$asked")
began=$(date +%s%3N)
on "$leader" debug rpc "$still" ping >/dev/null # so the leader has heard it since then
pause "$still"
field() { on "$asked" node show "$1" --consistent -o json | jq -c ".$2"; }
until_field "$still" health '"Degraded"'
on "$asked" config set health.failed_after 5s >/dev/null # until here it could not pass unseen
until_field "$still" health '"Failed"'
took=$(($(date +%s%3N) - began))
[ "$took" -ge 5000 ] || fail "Failed after $took ms"
[ "$(field "$still" status)" = '"Failed"' ] || fail "its status: $(field "$still" status)"
expect 1 "Failed" on "$asked" health
expect 0 "node $still changed: health Healthy -> Degraded" on "$asked" events --from "$from" --count 1
expect 0 "$still changed: status Active -> Failed, health Degraded -> Failed" \
	on "$asked" events --from "$from" --count 2
expect 5 "its health is Failed" on "$asked" place why-not "$still"
kill -CONT "${pid_of[$still]}"
until_field "$still" health '"Healthy"'
until_field "$still" status '"Active"'
echo "ok: after $took ms"

echo "-- a new leader fails nobody"
revision() { on "$asked" sql --consistent "SELECT max(revision) AS r FROM kv WHERE path GLOB '/:nodes/*'" -o json | jq .r; }
before=$(revision)
on "$asked" --timeout 10s cluster transfer >/dev/null || fail "no transfer"
sleep 2 # the new leader looks once a second
[ "$(revision)" = "$before" ] || fail "records of nodes were changed"
echo "ok"

echo "-- one that was given up is Failed though it is heard, until that is taken back"
expect 0 "" on "$asked" failover "$still"
until_field "$still" status '"Failed"'
[ "$(field "$still" health)" = '"Healthy"' ] || fail "health: $(field "$still" health)"
expect 5 "an operator gave it up" on "$asked" place why-not "$still"
expect 0 "" on "$asked" node undrain "$still"
until_field "$still" status '"Active"'

echo "-- the node of a member that was removed goes, and nothing is reserved there any more"
lease=$(on "$asked" lease grant --ttl 60s)
expect 0 "revision" on "$asked" kv put /:reservations/r "{\"node\":\"$still\",\"cpu\":1,\"state\":\"Pending\"}" --lease "$lease"
expect 0 "done" on "$asked" --timeout 20s cluster remove "$still"
has_no_node() { ! on "$asked" node show "$1" --consistent; }
until_true 10 has_no_node "$still"
expect 4 "not found" on "$asked" reservation show r --consistent
expect 5 "allowed nodes: $still" on "$asked" place plan --on "$still"
sleep 2 # it goes on running, and must not come back
expect 4 "not found" on "$asked" node show "$still" --consistent
echo "ok"
