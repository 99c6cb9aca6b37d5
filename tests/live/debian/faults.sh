#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Each fault of rig/faults.sh has its effect on a host without a member, and ends.
# shellcheck source-path=SCRIPTDIR
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../hosts.sh"
. "$(dirname "$0")/../rig/faults.sh"

trap hosts_down EXIT
[ "$(id -u)" = 0 ] || cannot "hosts in namespaces need root"
net_up 1 || cannot "no network namespaces can be made"
fault_units 1 4 chain 0.3
host_boot 1 || cannot "the host does not boot"

ping_init() { # SECONDS: through the bus
	host_in 1 timeout "$1" busctl call org.freedesktop.systemd1 / org.freedesktop.DBus.Peer Ping
}
takes_at_least() { # MILLISECONDS COMMAND...
	local began
	began=$(now_ms)
	"${@:2}"
	[ $(($(now_ms) - began)) -ge "$1" ] || fail "faster than $1 ms: ${*:2}"
}
has_copies() { [ "$(app_copies 1 | paste -sd' ')" = "$1" ]; }
has_reloaded() { [ "$(reloads 1)" -ge "$1" ]; }
has_counted() { grep -qsE "^$1 [1-9]" "${@:2}"; } # NAME FILE...

echo "-- units in a chain stop one after the other"
host_in 1 systemctl start app{1..4}
until_true 20 has_copies '1 2 3 4'
takes_at_least 1200 host_in 1 systemctl stop app{4..1}
has_copies '' || fail "copies are left: $(app_copies 1)"

echo "-- a reload is slow, and counts once"
fault_slow_reloads 1 0.3
takes_at_least 300 host_in 1 systemctl daemon-reload
expect 0 '' test "$(reloads 1)" = 1
fault_queue_reloads 1 60 2
until_true 30 has_reloaded 4
faults_end 1
wait "${pids[-1]}"

for what in init dbus; do
	echo "-- nobody answers while $what is paused"
	"fault_pause_$what" 1
	expect 124 '' ping_init 0.5
	"fault_resume_$what" 1
	expect 0 '' ping_init 20
done
fault_stop_dbus 1
expect 1 'Failed to connect' ping_init 20
fault_start_dbus 1
expect 0 '' ping_init 20

echo "-- pressure reaches the limits of the host, which survives it"
cpu=$(fault_group 1 cpu) memory=$(fault_group 1 memory)
fault_cpu 1 60
until_true 30 has_counted nr_throttled "$cpu/cpu.stat"
faults_end 1
wait "${pids[-1]}"
fault_memory 1 60
until_true 30 has_counted oom_kill "$memory"/memory.{events,oom_control}
expect 0 '' ping_init 20
host_kill 1
for group in "$cpu" "$memory"; do [ ! -e "$group" ] || fail "$group is left"; done
