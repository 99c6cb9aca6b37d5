#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The command's fair waiters, a lock that is deleted under its holder, and watches that begin with
# the present values. An argument names the release whose command is the waiter without --fair.
. "$(dirname "$0")/lib.sh"

racer=("$BLIXARD")
if [ $# -gt 0 ]; then
	# Meson points the variable at this build's library, which the other command would load.
	racer=(env -u LD_LIBRARY_PATH "$("$(dirname "$0")/../releases/build.sh" "$1")")
fi

found a
member a
ready a
export BLIXARD_SOCKET=$dir/a.sock
has() { # COUNT DIRECTORY
	[ "$(on a kv ls "$2" --consistent | wc -l)" = "$1" ]
}

echo "-- the command of a deleted lock ends long before the next renewal"
"$BLIXARD" lock l --ttl 10m -- sleep 1000 2>"$dir/holder.err" &
holder=$!
pids+=("$holder")
until_true 20 on a kv get --consistent /:locks/l

waiters=()
for i in 1 2 3 4; do
	# shellcheck disable=SC2016 # the command's shell expands it
	"$BLIXARD" lock l --fair -- sh -c 'echo "$0 $BLX_FENCE"' "$i" >>"$dir/grants" &
	waiters+=("$!")
	pids+=("$!")
	until_true 20 has "$i" /:locks/l
done
# shellcheck disable=SC2016 # likewise
"${racer[@]}" lock l -- sh -c 'echo "plain $BLX_FENCE"' >>"$dir/grants" &
waiters+=("$!")
pids+=("$!")
until_true 20 has 6 /:leases

status=0
kill -TERM "${waiters[1]}"
wait "${waiters[1]}" || status=$?
[ "$status" = 143 ] || fail "the stopped waiter ended with $status"
has 3 /:locks/l || fail "the stopped waiter is still in the queue"
[ ! -s "$dir/grants" ] || fail "a waiter has overtaken the holder"

began=$SECONDS
on a kv rm /:locks/l
wait "$holder" || status=$?
[ "$status" = 1 ] || fail "the holder ended with $status"
[ $((SECONDS - began)) -lt 100 ] || fail "the holder has waited for its renewal"
grep -q "deleted" "$dir/holder.err" || fail "the holder says: $(cat "$dir/holder.err")"

echo "-- fair waiters follow in their order, and the tokens of all grow"
for i in 0 2 3 4; do wait "${waiters[i]}" || fail "waiter $i has failed"; done
[ "$(awk '$1 != "plain" { printf "%s", $1 }' "$dir/grants")" = 134 ] || fail "$(cat "$dir/grants")"
sort -c -u -n -k 2 "$dir/grants" || fail "the tokens do not grow: $(cat "$dir/grants")"
has 0 /:leases || fail "a lease is left"

echo "-- watch --initial"
on a kv put /jobs/1 one
on a kv put /jobs/2 two
"$BLIXARD" watch '/jobs/*' --initial --count 3 >"$dir/events" &
watcher=$!
pids+=("$watcher")
until_true 20 grep -q synced "$dir/events"
on a kv rm /jobs/1
wait "$watcher" || fail "the watch has failed"
[ "$(cut -d ' ' -f 2- "$dir/events" | paste -s -d ,)" = \
	"put /jobs/1 one,put /jobs/2 two,synced,delete /jobs/1" ] || fail "$(cat "$dir/events")"
expect 0 "put /jobs/2 two" on a watch '/jobs/*' --initial --position --count 1
expect 1 "start again with --initial" on a watch '/jobs/*' --initial --exec false
expect 2 "takes no --from" on a watch '/jobs/*' --initial --from 1
on a kv put /jobs/3 three
expect 0 "put /jobs/2 two" on a watch '/jobs/*' --initial --ack work --count 1
expect 0 "put /jobs/3 three" on a watch '/jobs/*' --initial --ack work --count 1
echo "ok"
