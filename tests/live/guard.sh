#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# What is there when everything of ours stands still, and when the service manager itself goes away for
# a moment: member and guard paused together, systemd executed anew, its bus killed. And a service
# that is a command line instead of a unit.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"
: "${BEAT:?the path of the beat program}"

hosts_up_quick --election-timeout-ms 300
beats=$dir/beats
touch "$beats" "$beats.cmd"
for i in 1 2 3; do
	printf '[Service]\nType=notify\nExecStart=%s %s\n' "$BEAT" "$beats" >"$dir/h$i/units/web.service"
done
host_on 1 svc define web --stop-timeout 300ms
expect 0 "Running on n2" host_on 1 --timeout 20s svc start web --node n2 --wait

guard_stops() { host_on 2 metrics | sed -n 's/^blixard_guard_stops_total //p'; }
stops=$(guard_stops)

echo "-- the member and the guard paused: systemd's watchdog ends the guard, and with it the service"
host_in 2 systemctl kill -s STOP blixard.service blixard-guard.service
from=$(last_beat "$beats" 2)
is_down() { [ "$(host_unit_is 2 web.service)" != active ]; }
until_true 10 is_down
until_true 30 svc_runs 1 web 'n[13]'
took=$(($(last_beat "$beats" 2) - from))
echo "stopped after $took ms"
[ $took -lt 5500 ] || fail "it took $took ms, with a lease of 4000"
host_in 2 systemctl kill -s CONT blixard.service
[ "$(guard_stops)" -gt "$stops" ] || fail "the metrics do not count the stop"
host_back 2

echo "-- systemd executed anew, and its bus killed"
host=$(number "$(field 1 web node)")
host_in "$host" systemctl daemon-reexec
expect 0 "Running" host_on 1 --timeout 20s svc restart web --wait
host_in "$host" pkill -9 dbus-daemon
is_back() { [ "$(host_unit_is "$host" web.service)" = active ]; }
until_true 10 is_back
expect 0 "Running" host_on 1 --timeout 20s svc restart web --wait

echo "-- a command line"
host_on 1 svc define cmd --stop-timeout 300ms -- "$BEAT" "$beats.cmd"
expect 0 "Running" host_on 1 --timeout 20s svc start cmd --wait
from=$(field 1 cmd node)
to=n$(($(number "$from") % 3 + 1))
expect 0 "Running on $to" host_on 1 --timeout 20s svc migrate cmd --to "$to" --wait
[ "$(awk '$5 == "start" { print $4 }' "$beats.cmd" | sort -u | wc -l)" = 2 ] ||
	fail "it has no new epoch: $(tail -n 1 "$beats.cmd")"
# The gate of a transient unit must survive a reload.
host=$(number "$to")
host_in "$host" systemctl daemon-reload
host_in "$host" systemctl show -p ExecCondition -p Requires cmd.service | grep "gate.*cmd.service" ||
	fail "it has no gate: $(host_in "$host" systemctl cat cmd.service)"

"$(dirname "$0")/beats.py" "$beats" "$beats.cmd" || fail "there were two"
echo "no two at once"
