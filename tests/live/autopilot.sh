#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The leader dies together with the consumer of a trigger, in the middle of its handler. Another
# consumer gets the event again, and autopilot replaces the dead voter.
. "$(dirname "$0")/lib.sh"

found a b c
for name in a b c; do member "$name"; done
for name in a b c; do ready "$name"; done
for name in d e; do
	join "$(invite a "$name")" "$name" >/dev/null
	member "$name"
done
for name in d e; do ready "$name"; done
on a --timeout 20s shard add s /s --groups 1 --wait >/dev/null

put() { until_true 20 on e kv put "$@"; }
set_to() { put "/:config/autopilot.$1" "$2"; }
leader_status() { on "$(status e leader)" cluster status "$@"; }
verdicts() { leader_status -o json | jq -r '[.autopilot.members[] | "\(.name):\(.verdict)"] | join(" ")'; }
has_verdict() { [[ $(verdicts) == *"$1"* ]]; }

echo "-- autopilot is off, and then leaves a complete cluster alone"
status_is e autopilot null || fail "autopilot is on"
expect 2 "did you mean autopilot.voters" on e config set autopilot.voter 3
expect 2 "list of members" on e config set autopilot.exempt "d;e"
set_to exempt e
set_to stable_after 300ms
set_to voters 3
until_true 20 has_verdict "d:enough e:exempt"
until_true 20 eval 'leader_status | grep "d stays a learner"'

echo "-- a second consumer waits"
cat >"$dir/handler" <<'END'
#!/bin/sh
value=$(cat)
echo "$1 $BLX_EVENT $BLX_PATH $value" >>"$2/handled"
while [ "$1 $value" = "first hang" ] && kill -0 "$PPID" 2>/dev/null; do
	sleep 0.1 # until its consumer is killed
done
[ "$value" != bad ]
END
chmod +x "$dir/handler"
consume() { # NAME TTL
	"$BLIXARD" --socket "$dir/e.sock" watch '/t/**' --ack job --ttl "$2" --holder "$1" \
		--exec "$dir/handler" "$1" "$dir" 2>>"$dir/$1.log" &
	pid_of[$1]=$!
	pids+=($!)
}
consumer_is() { on e trigger ls -o json | jq -e ".job.consumer == \"$1\""; }
consume first 4s
until_true 20 consumer_is first
put /t/1 one
put /t/2 hang
until_true 20 grep "first put /t/2" "$dir/handled"
consume second 30s
expect 1 "a consumer runs" on e trigger rm job

echo "-- the leader and the first consumer die"
until_true 20 eval 'dead=$(status e leader); [ "$dead" != null ]'
kill -9 "${pid_of[$dead]}" "${pid_of[first]}"
until_true 30 grep "second put /t/2 hang" "$dir/handled"
! grep "second put /t/1" "$dir/handled" || fail "an acknowledged event came again"

echo "-- a learner takes the vote, and the dead member is removed"
set_to demote_after 4s # no live member stands still for so long
until_true 30 status_is d role voter
role_is() { on e cluster members -o json | jq -e "[.members[] | select(.name == \"$1\").role] == $2"; }
until_true 30 role_is "$dead" '["learner"]'
set_to remove_after 4s
until_true 30 role_is "$dead" '[]'
put /s/1 "the group has lost a replica, and works"
status_is e role learner || fail "the read replica votes"
prints cluster-status leader_status -o json

echo "-- a signal frees the trigger at once, and a failed handler leaves its event"
kill "${pid_of[second]}"
wait "${pid_of[second]}" || fail "the consumer did not stop well"
put /t/3 bad
expect 1 "gets the event again" timeout 20 "$BLIXARD" --socket "$dir/e.sock" \
	watch '/t/**' --ack job --exec "$dir/handler" third "$dir"
expect 0 "put /t/3 bad" on e watch '/t/**' --ack job --count 1
expect 0 "job" on e trigger ls
expect 0 "" on e trigger rm job
