#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The setting failover.time on three running members, one of which has its own election timeout.
. "$(dirname "$0")/lib.sh"

time_is() { # NAME TIME "MS SOURCE"
	[ "$(on "$1" cluster status -o json | jq -r --arg name "$2" '.times[$name] | "\(.ms) \(.source)"')" = "$3" ]
}

found a b c
member a
member b
member c --election-timeout-ms 900
ready a
settled a
time_is a election_timeout "1000 default" || fail "the default election timeout has changed"

echo "-- impossible values are refused"
expect 2 "from 1s to 2m" on a config set failover.time 3
expect 2 "from 1s to 2m" on a config set failover.time 3m
expect 2 "from 1s to 2m" on a config set failover.time 1h

echo "-- the times follow the setting, also at a member that was down"
crash b
until_true 20 on a config set failover.time 6s
until_true 20 time_is a election_timeout "500 failover.time"
member b
until_true 20 time_is b election_timeout "500 failover.time"
until_true 20 time_is c host.lease "3000 failover.time"
time_is c election_timeout "900 member" || fail "the member's own timeout does not win"
expect 0 follows on a config get host.lease -o json
expect 0 "4000 ms (failover.time)" on a cluster status

echo "-- handovers do not begin the wait for a silent node again"
has_failed_despite_handovers() {
	local leader
	for leader in a b; do
		on a cluster transfer "$leader" || true
		sleep 1 # a quarter of the wait; a leader passes on only what has reached it in its term
	done
	on a node show c -o json | jq -e '.health == "Failed"'
}
until_true 20 on a kv put /:nodes/c '{"status":"Active"}'
crash c
until_true 30 has_failed_despite_handovers

echo "-- a setting that is set wins, and the doctor names it"
until_true 20 on a config set host.lease 20s
until_true 20 time_is a host.lease "20000 set"
diagnosed "but host.lease is set to 20 s" on a
until_true 20 on a config set health.degraded_after 40s # no node is Failed earlier
diagnosed "but health.degraded_after is set to 40 s, and a failover takes 40.0 s" on a
until_true 20 on a config unset health.degraded_after

echo "-- the defaults return"
until_true 20 on a config unset failover.time
until_true 20 time_is b election_timeout "1000 default"
until_true 20 time_is b health.failed_after "30000 default"
