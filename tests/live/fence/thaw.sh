#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# systemd is paused during a start, and continues it after the deadline. It then thaws the unit's control
# group in order to stop the unit. The program must not run in between.
BLX_LEASE_MS=1000 BLX_STOP_MS=200
# shellcheck source=tests/live/fence/host.sh
. "$(dirname "$0")/host.sh"

# The signal of the stop does not end it, so only the killer can.
unit_write late "ExecStartPre=/bin/sh -c 'until [ -e /run/go ]; do sleep 0.02; done'" \
	"ExecStart=/bin/sh -c 'echo >>$dir/late-ran; exec sleep infinity'" TimeoutStartSec=infinity KillSignal=SIGWINCH
host_up
service_start late

is_before_start() { ps -o args= -p "$(unit_pids late | paste -sd,)" | grep -q /run/go; }
has_no_process() { ! unit_runs late; }
is_frozen() { grep -qx 1 "$groups/system.slice/late.service/cgroup.freeze"; }
has_no_guard() { [ ! -d "$groups/system.slice/blixard-guard.service" ]; }
for ((round = 1; round <= ${BLX_ROUNDS:-2}; round++)); do
	until_true 90 is_before_start
	until_true 20 lease_is_set
	fault_pause_init 1
	until_true 10 is_paused "$(cat "$dir/h1/init")"
	touch "$dir/h1/run/go"
	until_true 10 has_no_process
	rm "$dir/h1/run/go"
	member_pause
	until_true 20 is_frozen
	fault_resume_init 1
	until_true 30 has_no_guard
	[ ! -e "$dir/late-ran" ] || fail "late ran after its deadline, in round $round"
	member_resume
	until_true 30 host_on 1 svc restart late # without the pause after a failure
done

echo "-- it runs with a lease"
touch "$dir/h1/run/go"
until_true 90 test -e "$dir/late-ran"
