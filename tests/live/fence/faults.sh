#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Units that systemd cannot stop in time are dead at their deadline, whatever has become of systemd,
# D-Bus or a process of the guard. Afterwards the member starts them again.
#   faults.sh UNITS FAULT...
# shellcheck source=tests/live/fence/host.sh
. "$(dirname "$0")/host.sh"

recover() {
	faults_end 1
	fault_resume_init 1
	fault_resume_dbus 1
	member_resume
	apps_await
}

# Each failure doubles the wait before the next start. A start on a named node resets their count.
forget_failures() {
	local n
	host_on 1 svc ls -o json | jq -e 'any(.failures > 0)' >/dev/null || return 0
	for ((n = 1; n <= apps; n++)); do host_on 1 --timeout 20s svc start "app$n" --node n1; done
}

paused_init() {
	fault_pause_init 1
	member_pause
	die_in_time
	[ "$first_ms" -ge 0 ] || fail "a unit did not get its time to stop"
}

paused_dbus() {
	fault_pause_dbus 1
	member_pause
	die_in_time
}

reloads_begin() {
	fault_slow_reloads 1 1
	fault_queue_reloads 1 60
	until_true 20 test -s "$dir/h1/run/reloads"
}

queued_reloads() {
	reloads_begin
	member_pause
	die_in_time
	fault_slow_reloads 1 0
}

pressure() {
	fault_memory 1 60
	fault_cpu 1 60
	paused_init
}

# The lease is valid, so the time counts from the end of the guard.
killed_guard() {
	fault_pause_init 1
	kill -KILL "$(guard_pid blixard)"
	deadline_ns=$(($(mono_ns) + 2 * stop_ms * 1000000))
	die_in_time
}

paused_guard() {
	kill -STOP "$(guard_pid blixard)"
	paused_init
}

has_new_killer() { guard_pid blixard-killer | grep -vx "$1"; }
killed_killer() {
	local killer
	killer=$(guard_pid blixard-killer)
	kill -KILL "$killer"
	until_true 10 has_new_killer "$killer"
	kill -STOP "$(guard_pid blixard-killer)"
	paused_init
}

# What is left is the last command of the guard's unit. Once spawned, it needs no systemd.
killed_both() {
	local guard killer
	guard=$(guard_pid blixard) killer=$(guard_pid blixard-killer)
	kill -STOP "$guard"
	member_pause
	kill -KILL "$killer" "$guard"
	until_true 10 guard_is_replaced "$guard"
	fault_pause_init 1
	deadline_ns=$(($(mono_ns) + 2 * stop_ms * 1000000))
	die_in_time
}
guard_is_replaced() { guard_pid blixard | grep -vx "$1"; }

# A lease that returns does not call the countdown off, and the countdown spares the new copies.
has_expired() { [ "$(mono_ns)" -gt $((deadline_ns - 2 * stop_ms * 1000000)) ]; }
renewed() {
	local before
	member_pause
	until_true 20 has_expired
	member_resume
	die_in_time
	apps_await
	before=${app_pids[*]}
	sleep $((2 * stop_ms / 1000 + 1)) # nothing may happen
	apps_await
	[ "${app_pids[*]}" = "$before" ] || fail "the new copies were killed"
}

apps_write "$1"
host_up
apps_start "$1"
for fault in "${@:2}"; do
	echo "-- $fault"
	forget_failures
	deaths_watch "${app_pids[@]}"
	"$fault"
	recover
done
