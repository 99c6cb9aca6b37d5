#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A long time to live does not restart with each leader, and a renewal still gives the full time.
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/../lib.sh"

up() { member a --election-timeout-ms 300; }
restart() {
	kill "$pid"
	wait "$pid"
	up
	ready a
}
now_ms() { date +%s%3N; }
spent() {
	for record in $(on a kv ls /:waits || true); do
		on a kv get "/:waits/${record##*/}" || true
	done | awk -v lease="$1" '$2 == lease { ms = $1 } END { print ms + 0 }'
}
has_spent() { [ "$(spent "$1")" -ge "$2" ]; }
is_gone() {
	on a kv get --consistent "$1" && return 1
	[ $? = 4 ]
}

found a
up
settled a
began=$(now_ms)
on a kv put /session 1 --ttl 11s
on a kv put /removed 1 --ttl 11s
lease=$(on a lease grant --ttl 11s)
on a kv put /bound 1 --lease "$lease"

echo "-- each leader continues from the checkpoint of the previous one"
until_true 60 has_spent "$lease" 4400
first=$(spent "$lease")
restart
on a kv rm /removed
[ "$(on a lease ls -o json | jq length)" = 2 ] || fail "a lease has outlived its value"
# A count that began again would get a checkpoint of 4400 ms too, so none may be lower than the last.
second=$first
has_gone_on() {
	local ms
	ms=$(spent "$lease")
	[ "$ms" -ge "$second" ] || fail "the count began again: $second ms, then $ms ms"
	second=$ms
	[ "$ms" -ge $((first + 1000)) ]
}
until_true 60 has_gone_on

echo "-- a renewal removes the checkpoint before it is answered"
renewed=$(now_ms)
on a --timeout 20s lease keep "$lease"
[ "$(spent "$lease")" -lt "$second" ] || fail "the checkpoint has outlived the renewal"
restart
until_true 60 is_gone /session
[ $(($(now_ms) - began)) -ge 11000 ] || fail "/session has expired early"
expect 0 1 on a kv get --consistent /bound
until_true 60 is_gone /bound
[ $(($(now_ms) - renewed)) -ge 11000 ] || fail "the renewed lease has expired early"
