#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Which units the guard kills while systemd is paused, and which it leaves alone.
# shellcheck source=tests/live/fence/host.sh
. "$(dirname "$0")/host.sh"
: "${BEAT:?the path of the beat program}"

deaf=(/usr/bin/env --ignore-signal=TERM /bin/sleep infinity)
runs_deaf="ExecStart=${deaf[*]}"
uid=65534
unit_write sliced "$runs_deaf" Slice=a-b-c.slice
unit_write each@ "$runs_deaf"
unit_write cpu "$runs_deaf" # its control group is _cpu.service
unit_write restarts "$runs_deaf" Restart=always RestartSec=1ms
unit_write delegates Delegate=yes "ExecStart=/bin/sh -c 'g=/sys/fs/cgroup\$\$(sed -n s/^0:://p \
/proc/self/cgroup)/x/y; mkdir -p \$\$g; echo 0 >\$\$g/cgroup.procs; exec ${deaf[*]}'"
unit_write adopted "$runs_deaf"
unit_write leaving "$runs_deaf" ExecStop=/bin/sleep\ {0.8,0.8,0.8,0.8,0.8,0.8,0.8,0.8}
unit_write graceful "ExecStart=$BEAT $dir/beats"
unit_write shared "$runs_deaf"
unit_write theirs "$runs_deaf" # the system's unit of that name is no service of the cluster
unit_write late "ExecStartPre=/bin/sh -c 'until [ -e /run/go ]; do sleep 0.1; done'" \
	"ExecStart=/bin/sh -c 'echo >>$dir/late-ran; exec sleep infinity'" TimeoutStartSec=infinity
host_up
user_manager 1 $uid
cp "$dir/h1/units/theirs.service" "$dir/h1/user-units/"
user_ctl 1 $uid daemon-reload
host_in 1 systemctl start adopted theirs

for name in sliced cpu restarts delegates adopted leaving graceful; do service_start $name; done
service_start each --unit each@one.service
service_start command -- "${deaf[@]}"
service_start theirs --manager user:$uid
service_start shared --shared
until_true 60 all_run
# The commands of its shell must not be taken for processes of the service.
has_moved() { [ "$(ps -o args= -p "$(unit_pids delegates | paste -sd,)")" = "/bin/sleep infinity" ]; }
until_true 20 has_moved
service_start late
until_true 30 unit_runs late
until_true 20 lease_is_set

echo "-- the guard is not restarted by accident"
guard=$(guard_pid blixard)
for verb in restart try-restart stop; do
	expect 4 "requested by dependency only" host_in 1 systemctl $verb blixard-guard.service
done
[ "$(guard_pid blixard)" = "$guard" ] || fail "it is another guard"

echo "-- the lease ends while systemd is paused"
has_left() { ! grep -q leaving.service "$dir/h1/run/blixard/hold"; }
spared() { unit_pids shared && unit_pids system.slice/theirs; }
before=$(spared)
mapfile -t doomed < <(for name in sliced each@one _cpu restarts delegates adopted leaving command \
	app.slice/theirs; do unit_pids "$name" | grep . || echo "$name does not run"; done)
deaths_watch "${doomed[@]}"
host_on 1 svc stop leaving &>/dev/null
until_true 10 has_left
fault_pause_init 1
touch "$dir/h1/run/go"
member_pause
die_in_time
[ "$(spared)" = "$before" ] || fail "a unit that is not exclusive was killed"
[[ $(tail -n 1 "$dir/beats") == *stop ]] || fail "graceful got no SIGTERM: $(tail -n 1 "$dir/beats")"

echo "-- systemd continues a start that it had begun"
fault_resume_init 1
has_no_guard() { [ ! -d "$groups/system.slice/blixard-guard.service" ]; }
until_true 30 has_no_guard
[ ! -e "$dir/late-ran" ] || fail "late ran after its deadline"
! unit_runs restarts || fail "systemd has restarted a unit"

echo "-- all start again with a new lease"
member_resume
host_on 1 svc start leaving &>/dev/null
until_true 60 all_run
until_true 10 test -e "$dir/late-ran"
