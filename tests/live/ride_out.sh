#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Clients over TLS and unix sockets outlast a frozen member, and then the loss of all members.
. "$(dirname "$0")/lib.sh"

declare -A client
# start NAME ARGUMENT...: runs the command in the background, with its output in $dir/NAME.out.
start() {
	"$BLIXARD" "${@:2}" &>"$dir/$1.out" &
	pids+=($!)
	client[$1]=$!
}
runs() { kill -0 "${client[$1]}" 2>/dev/null || fail "$1 has ended: $(cat "$dir/$1.out")"; }
peers_of() { ss -Htnp state established | awk "/pid=${client[$1]},/ { print \$4 }"; }
uses() { [ "$(peers_of "$1")" = "${at[$2]}" ]; }
has_left() { [[ $(peers_of "$1") != *"${at[$2]}"* ]]; }
has_waiters() { [ "$(on b lease ls -o json | jq length)" -ge "$1" ]; }
has_line() { grep -q -- "$2" "$dir/$1.out"; }

found a b c
for name in a b c; do member $name --zone "z$name"; done
for name in a b c; do ready $name; done
settled a
has_zones() { [ "$(on a cluster members -o json | jq -r '[.members[].zone] | add')" = zazbzc ]; }
until_true 20 has_zones
"$BLIXARD" client enroll --token "$(invite a far client)" --credentials "$dir/far" &>/dev/null
far=(--credentials "$dir/far" --socket "tls://${at[a]}")
near=(--socket "$dir/b.sock")
from=$(($(status a revision) + 1))

echo "-- a lock and a watch leave a frozen leader"
start holder "${far[@]}" elect e holder
start watch "${far[@]}" --zone za watch /k --from $from
until_true 20 on b kv get /:elections/e
until_true 20 uses holder a
until_true 20 uses watch a
status_is a leader a || until_true 20 on a cluster transfer a
freeze "${pid_of[a]}"
until_true 20 on b kv put /k one
until_true 20 has_line watch one
until_true 20 has_left holder a
runs holder
resumed=$SECONDS
kill -CONT "${pid_of[a]}"

echo "-- the watch returns to its zone after a probation"
until_true 30 uses watch a
[ $((SECONDS - resumed)) -ge 4 ] || fail "the watch has returned at once"
runs holder

echo "-- waits without a limit outlast their leases without a quorum and without any member"
on b job define j -- /bin/true &>/dev/null # no node can take its run
start plain "${far[@]}" elect e plain --ttl 1s -- echo won
start fair "${near[@]}" elect e fair --ttl 1s --fair -- echo won
start job "${near[@]}" job wait j
start trigger "${far[@]}" watch /k --ack t --count 1
start events "${near[@]}" events
until_true 20 has_waiters 4
until_true 20 on b kv get /:triggers/t
crash a c
has_no_quorum() { ! on b kv get /k --consistent; }
until_true 20 has_no_quorum
start late "${near[@]}" lock l -- echo won
start late_job "${near[@]}" job wait j
has_ended() { ! kill -0 "${client[$1]}"; }
until_true 20 has_ended holder # its time to live has passed
crash b
sleep 6 # the outage must outlast the timeout of a request
for name in plain fair job trigger events late late_job watch; do runs $name; done
for name in a b c; do member $name --zone "z$name"; done
until_true 20 on b kv put /k two
until_true 20 on b job stop j
for name in plain fair late; do until_true 40 has_line $name '^won$'; done
for name in watch trigger; do until_true 40 has_line $name ' two$'; done
for name in job late_job; do until_true 20 has_line $name 'run 1 is Stopped'; done
runs events
