#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A start that the gate refuses runs nothing of the unit, in any job mode.
BLX_LEASE_MS=60000 BLX_STOP_MS=5000 # the lease outlasts the member's pauses
# shellcheck source=tests/live/fence/host.sh
. "$(dirname "$0")/host.sh"

events=$dir/events
note() { echo "/bin/sh -c \"echo $1 %n >>$events${2:-}\""; }
loud_unit() { # NAME LINE...
	unit_write "$1" "ExecCondition=$(note ExecCondition)" "ExecStartPre=$(note ExecStartPre)" \
		"ExecStart=$(note ExecStart '; exec sleep infinity')" "ExecStopPost=$(note ExecStopPost)" \
		"${@:2}" '[Unit]' OnSuccess=report.service
}
svc() { host_on 1 --timeout 60s svc "$@"; }
show() { host_in 1 systemctl show -P "$2" "$1"; } # UNIT PROPERTY
is_idle() { [ -z "$(host_in 1 systemctl list-jobs --no-legend)" ]; }
names=(plain lenient walled store)
loud_unit plain
loud_unit lenient SuccessExitStatus=1
loud_unit walled User=nobody
loud_unit store '[Unit]' RequiresMountsFor=/run/shared
unit_write report Type=oneshot "ExecStart=$(note OnSuccess)"
unit_write kept 'ExecStart=/bin/sleep infinity'
printf '%s\n' '[Unit]' BindsTo=store.service ConditionPathExists=/run/blixard/permits/store.service \
	'[Mount]' What=tmpfs Type=tmpfs Where=/run/shared >"$dir/h1/units/run-shared.mount"
install -m 666 /dev/null "$events"
host_up
for name in kept "${names[@]}"; do service_start "$name"; done
until_true 60 all_run

echo "-- the owner runs the unit's own commands, and mounts"
for name in "${names[@]}"; do
	until_true 30 grep -qx "ExecStart $name.service" "$events"
	grep -qx "ExecCondition $name.service" "$events" || fail "$name has run no ExecCondition="
done
expect 0 active host_unit_is 1 run-shared.mount
for name in "${names[@]}"; do expect 0 "" svc stop "$name" --wait; done
until_true 30 is_idle
expect 0 inactive host_unit_is 1 run-shared.mount

refuse_all() {
	local mode name
	for mode in replace ignore-dependencies ignore-requirements; do
		for name in "${names[@]}"; do
			host_in 1 systemctl start --job-mode=$mode "$name" &>/dev/null || true
			host_in 1 systemctl restart --job-mode=$mode "$name" &>/dev/null || true
		done
	done
	until_true 30 is_idle
	[ ! -s "$events" ] || fail "refused starts have run: $(sort -u "$events" | xargs)"
	expect 0 inactive host_unit_is 1 run-shared.mount
	[ "$(show run-shared.mount ActiveEnterTimestampMonotonic)" -le "$mounted" ] ||
		fail "a refused start has mounted"
}

echo "-- refused starts, while no member could stop them"
: >"$events"
mounted=$(show run-shared.mount ActiveEnterTimestampMonotonic)
member_pause
refuse_all
expect 0 active host_unit_is 1 blixard-guard.service
expect 0 "" host_in 1 systemctl restart plain # as by the script of a package

echo "-- the gates of release 0.2 are upgraded, and nothing is restarted"
pid=$(show kept.service MainPID)
sed -i '\#^ConditionPathExists=.*/permits/#d' "$dir"/h1/units/*.d/zz-blixard.conf
rm -r "$dir/h1/run/blixard/permits"
host_in 1 systemctl daemon-reload
kill -9 "$member_pid"
needs_permit() {
	[[ $(host_in 1 busctl get-property org.freedesktop.systemd1 \
		"/org/freedesktop/systemd1/unit/$1_2eservice" org.freedesktop.systemd1.Unit Conditions) == */permits/* ]]
}
for name in kept "${names[@]}"; do until_true 60 needs_permit "$name"; done
host_ready 1
until_true 30 svc_runs 1 kept n1
[ "$(show kept.service MainPID)" = "$pid" ] || fail "the upgrade has restarted a unit"
expect 0 "" host_in 1 systemctl restart kept
expect 0 active host_unit_is 1 kept.service

echo "-- a permit opens nothing without the guard"
member_pid=$(unit_pids blixard)
member_pause
for name in plain lenient walled; do touch "$dir/h1/run/blixard/permits/$name.service"; done
host_in 1 systemctl kill --kill-who=main blixard-guard.service
has_no_guard() { [ "$(host_unit_is 1 blixard-guard.service)" = inactive ]; }
until_true 60 has_no_guard
refuse_all
echo "all is well"
