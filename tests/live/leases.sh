#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Three members: leases that are kept and that are not, a leader that stands still for twice the
# time to live, locks with their fencing tokens, elections. lease_expiry.sh bounds the time.
. "$(dirname "$0")/lib.sh"

names=(a b c)
found "${names[@]}"
for name in "${names[@]}"; do member "$name"; done
for name in "${names[@]}"; do ready "$name"; done
# As on(), for the background: the pid is the command's own.
as() { # NAME COMMAND...
	local name=$1
	shift
	exec "$BLIXARD" --socket "$dir/$name.sock" "$@"
}
now_ms() { date +%s%3N; }
next_revision() { echo $(($(status "$1" revision) + 1)); }
gone() {
	on "$1" kv get --consistent "$2" && return 1
	[ $? = 4 ]
}
find_leader() { leader=$(status a leader) && [ "$leader" != null ]; }

# This lease is renewed beside the first case, for longer than its time to live.
kept=$(on a lease grant --ttl 5s)
keep() {
	for _ in $(seq 24); do
		on b lease keep "$kept"
		sleep 0.25 # between two renewals
	done
	expect 0 "" on c lease revoke "$kept"
}
keep &
keeper=$!
pids+=("$keeper")

echo "-- a lease that is not kept ends, not early, and takes along what is bound to it"
from=$(next_revision a) # not in the background, where the put below could come first
as a watch '/app/**' --from "$from" --count 2 -o json >"$dir/events" &
watcher=$!
pids+=("$watcher")
began=$(now_ms)
lease=$(on a lease grant --ttl 5s --holder me)
expect 0 "revision" on b kv put /app/me here --lease "$lease"
expect 0 "here" on c kv get --consistent /app/me # the list is a local read
expect 0 "me" on c lease ls
until_true 30 gone a /app/me
took=$(($(now_ms) - began))
[ "$took" -ge 5000 ] || fail "it ended after $took ms"
wait "$watcher" || fail "the watch failed"
[ "$(jq -r 'select(.event == "delete") | .cause' "$dir/events")" = "/:leases/$lease" ] ||
	fail "the watch does not tell why: $(cat "$dir/events")"
expect 4 "has ended" on b lease keep "$lease"
expect 4 "has ended" on b kv put /app/me here --lease "$lease"
expect 4 "nothing there" on b lease revoke "$lease"
echo "ok: after $took ms"

echo "-- one that is kept lasts"
wait "$keeper" || fail "a renewal has failed"
expect 2 "16 hexadecimal digits" on a lease keep 12
expect 2 "from 100ms" on a lease grant --ttl 5ms
expect 2 "a lease has a name" on a kv put /:leases/mine '{"ttl_ms": 5000}'
expect 2 "a lease has a name" on a kv put "/:leases/$lease" '{"ttl_ms": 5}'

echo "-- the leader stands still for twice the time to live"
until_true 20 find_leader
others=()
for name in "${names[@]}"; do [ "$name" = "$leader" ] || others+=("$name"); done
# A failover on a busy machine fits into this time.
as "${others[0]}" lock here --ttl 8s --holder first -- sleep 100 &
holder=$!
pids+=("$holder")
until_true 10 on "$leader" kv get --consistent /:locks/here
lock_revision() { # NAME: of the member
	on "$1" kv get --consistent /:locks/here --rev-info 2>&1 >/dev/null | grep -o '[0-9]*' | head -n 1
}
held=$(lock_revision "$leader")
loose=$(on "$leader" lease grant --ttl 8s)
as "${others[0]}" watch '/:leases/*' --from "$held" -o json >"$dir/ended" &
pids+=("$!")
kill -STOP "${pid_of[$leader]}"
sleep 16 # twice the time to live
kill -CONT "${pid_of[$leader]}"
until_true 30 gone "${others[1]}" "/:leases/$loose"
until_true 10 grep '"delete"' "$dir/ended"
until_true 30 on "$leader" kv get --consistent /:locks/here # it has found the next leader
sleep 1 # the other one must not end
[ "$(lock_revision "${others[1]}")" = "$held" ] ||
	fail "the lock that was kept is another one"
kill -0 "$holder" || fail "the holder has ended"
[ "$(jq -r 'select(.event == "delete") | .path' "$dir/ended")" = "/:leases/$loose" ] ||
	fail "not once: $(cat "$dir/ended")"
echo "ok: one is kept, one has ended once"

echo "-- a holder that was paused is refused"
# The wait includes the commit of a lease, which a busy disk delays.
expect 6 'held by "first"' on b lock here --wait 3s -- true
kill -STOP "$holder"
cat >"$dir/second.sh" <<'END'
printf 'if-rev %s %s\nput /guarded second\n' "$BLX_LOCK_PATH" "$BLX_FENCE" |
	"$BLIXARD" --socket "$SOCKET" kv txn >/dev/null && echo "$BLX_FENCE"
END
fence=$(SOCKET=$dir/b.sock on b lock here --ttl 2s --wait 30s -- bash "$dir/second.sh") ||
	fail "the second holder did not get it"
[ "$fence" -gt "$held" ] || fail "the fencing token $fence is not greater than $held"
printf 'if-rev /:locks/here %s\nput /guarded first\n' "$held" >"$dir/late"
expect 5 "guard" on a kv txn "$dir/late"
[ "$(on a kv get --consistent /guarded)" = second ] || fail "the late write was done"
kill -CONT "$holder"
status=0
wait "$holder" || status=$?
[ "$status" -eq 1 ] || fail "the holder that lost the lock ended with $status"
echo "ok: $fence after $held"

echo "-- a command's exit code, a signal, a lock that is free at once after it"
expect 3 "" on a lock here -- bash -c 'exit 3'
as a lock here -- sleep 100 &
holder=$!
pids+=("$holder")
until_true 10 on a kv get --consistent /:locks/here
kill -TERM "$holder"
status=0
wait "$holder" || status=$?
[ "$status" -eq 143 ] || fail "ended with $status"
gone b /:locks/here || fail "the lock is still held"
expect 0 "" on b lock here --wait 5s -- true

echo "-- who is ended while it waits leaves no lease behind"
as a lock here --holder first -- sleep 100 &
holder=$!
pids+=("$holder")
until_true 10 on a kv get --consistent /:locks/here
as b lock here --holder second -- true &
waiter=$!
pids+=("$waiter")
until_true 10 bash -c '"$0" --socket "$1" lease ls | grep -q second' "$BLIXARD" "$dir/a.sock"
for process in "$waiter" "$holder"; do
	kill -TERM "$process"
	status=0
	wait "$process" || status=$?
	[ "$status" -eq 143 ] || fail "ended with $status"
done
gone a /:locks/here || fail "the lock is still held" # and a has all that is committed
leases=$(on a lease ls)
case "$leases" in *first* | *second*) fail "a lease is left: $leases" ;; esac
echo "ok"

echo "-- an election"
expect 4 "not found" on a elect boss
as a elect boss one >"$dir/one" &
one=$!
pids+=("$one")
until_true 10 test -s "$dir/one"
expect 0 one on b elect boss
as b elect boss two >"$dir/two" &
two=$!
pids+=("$two")
sleep 0.5 # the second must not be elected beside the first
[ "$(on c elect boss)" = one ] || fail "another one is elected"
[ ! -s "$dir/two" ] || fail "two are elected"
kill -TERM "$one"
wait "$one" || fail "the first ended with an error"
until_true 10 test -s "$dir/two"
[ "$(on c elect boss -o json | jq -r '.value')" = two ] || fail "two is not elected"
[ "$(cat "$dir/two")" -gt "$(cat "$dir/one")" ] || fail "its fencing token is not greater"
[ "$(on c elect boss -o json | jq -r '.fence')" = "$(cat "$dir/two")" ] || fail "the token differs"
kill -TERM "$two"
wait "$two" || fail "the second ended with an error"
echo "ok"
