#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Units that ignore SIGTERM and have a long stop timeout die at their time to fence, which changes
# while they run. A floating address is gone by then, even if its keeper and systemd are paused.
# shellcheck source=tests/live/fence/host.sh
. "$(dirname "$0")/host.sh"

address=10.79.0.50
promises() { host_on 1 svc show "$1" -o json | jq -e --argjson ms "$2" '(.fence_agreed // 0) == $ms'; }
is_listed() { [ "$(readlink "$dir/h1/run/blixard/fence/system/$1.service")" = "$2" ]; }
has_address() { [[ $(ip -n "${net}1" addr show) == *" $address/"* ]]; }
lacks_address() { ! has_address; }
is_stopping() { [ "$(host_unit_is 1 app1.service)" = deactivating ]; }
fence_set() { # MS
	stop_ms=$(($1 / 2)) slack_ms=$(((lease_ms + $1) / 4))
}
recover() {
	fault_resume_init 1
	member_resume
	apps_await
}

apps_write 2
host_up
stop_ms=60000 apps=2
service_start app1 --address $address/24
service_start app2 --fence-timeout 400ms
apps_await
until_true 20 lease_is_set
until_true 20 promises app2 400
promises app1 0 >/dev/null || fail "a service that asks for nothing has a promise"
is_listed app1 60000 || fail "its time has changed"
first=${app_pids[*]}

echo "-- the default comes and goes without a restart"
host_on 1 config set failover.time 3s >/dev/null
until_true 20 promises app1 200
is_listed app1 100 || fail "the promise came before the limit"
host_on 1 config unset failover.time >/dev/null
until_true 20 is_listed app1 60000
promises app1 0 >/dev/null || fail "the limit rose before the promise"
host_on 1 svc set app1 --fence-timeout 400ms >/dev/null
until_true 20 promises app1 400
host_in 1 systemctl restart blixard.service
host_ready 1
member_pid=$(unit_pids blixard)
apps_await
[ "${app_pids[*]}" = "$first" ] || fail "a unit was restarted"
is_listed app1 200 || fail "the new member has lost the limit"
until_true 20 grep -q "n1: continues app2.service" "$dir/h1.log"
[ "$(grep -c "n1: starts app2.service" "$dir/h1.log")" = 1 ] || fail "the log has a start too many"

echo "-- systemd and the keeper are paused"
fence_set 400
deaths_watch "${app_pids[@]}"
has_address || fail "there is no address"
keeper=$(unit_pids blixard-address-app1)
fault_pause_init 1
member_pause
# The keeper has renewed the address for the last lease, so the kernel keeps it a second longer.
lease_is_short() { [ $(($(lease_end_ns) - $(mono_ns))) -le 700000000 ]; }
exec {events}< <(exec ip -n "${net}1" -ts monitor address)
pids+=($!)
until_true 10 lease_is_short
kill -STOP "$keeper" 2>/dev/null || echo "the keeper has ended already"
die_in_time
[ "$first_ms" -ge 0 ] || fail "a unit did not get its time"
while read -r -t 10 -u "$events" stamp event _ && [ "$event" != Deleted ]; do :; done
[ "$event" = Deleted ] || fail "the address stays"
gone_ms=$((($(date -d "${stamp//[][]/}" +%s%N) - $(date +%s%N) + $(mono_ns) - deadline_ns) / 1000000))
echo "the address was gone $gone_ms ms after the deadline"
[ "$gone_ms" -le 300 ] || fail "only the kernel has removed the address"
recover
until_true 20 has_address

echo "-- the lease ends during a graceful stop"
until_true 20 promises app1 400
deaths_watch "${app_pids[@]}"
host_on 1 svc stop app1 >/dev/null
until_true 20 is_stopping
is_listed app1 200 || fail "the stop has lost the limit"
unit_runs app1 || fail "the stop did not get its own time"
member_pause
die_in_time
member_resume

echo "-- an address needs no long stop timeout"
host_on 1 --timeout 30s svc stop app1 --wait >/dev/null
until_true 10 lacks_address
host_on 1 svc set app1 --stop-timeout 100ms >/dev/null
expect 0 "Running on n1" host_on 1 --timeout 30s svc start app1 --wait
has_address || fail "there is no address"
