#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The stories of reset.sh for the shared disks of a microVM, whose runner is a mock. A process beside
# its virtiofsd writes to the trap of storage.sh.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/live/vm_hosts.sh
. "$(dirname "$0")/../vm_hosts.sh"
# shellcheck source=tests/live/rig/faults.sh
. "$(dirname "$0")/../rig/faults.sh"
# shellcheck source=tests/live/fence/storage.sh
. "$(dirname "$0")/storage.sh"

storage_up
mkdir -m 777 "$dir/shared/files"

# It runs as each virtiofsd starts, and notes whether n1 lives.
cat >"$dir/writer" <<END
#!/bin/sh
echo "\$(uname -n) \$(flock -n $dir/n1.lives echo dead || echo lives)" >>$dir/starts
while sleep 0.1; do echo >$dir/trap/\$(uname -n); done &
END
chmod 755 "$dir/writer"
for i in 1 2 3; do
	units=$dir/h$i/units
	mkdir -p "$units/microvm-virtiofsd@.service.d"
	printf '%s\n' '[Service]' "ExecStartPost=$dir/writer" >"$units/microvm-virtiofsd@.service.d/writer.conf"
done
# shellcheck disable=SC2119 # the members need no options
hosts_up_quick
trap finish EXIT
host_in 1 systemd-run --quiet flock "$dir/n1.lives" sleep infinity

mock=$("$rig/../../helper/mock_runners.py" "$dir/store" web qemu --no-socket --ledger "$dir/shared/ledger" \
	--volume far/web.img --share "$dir/shared/files")
for i in 1 2 3; do
	microvm_kvm $i
	host_in $i "$BLIXARD" vm import-runner "$mock" --name web >/dev/null
	ln -s "$dir/shared" "$dir/h$i/microvms/web/far"
done

via=3
notes=run/blixard-agentd/notes/microvm@web.service
define() { # OPTION...
	expect 0 "" vm define web --disk far/web.img,shared --disk "$dir/shared/files,shared" --cpu 10m --memory 1M \
		--stop-timeout 3s "$@"
}
runs_on() { [ "$(vm_field web 'state + " " + .host_node')" = "Running n$1" ]; }
start_on() { expect 0 "" vm start web --node "n$1" --wait; }
stop_web() { expect 0 "" vm stop web --wait; }
has_note() { [ -e "$dir/h$1/$notes/note" ]; }
is_armed() { [ -L "$dir/h$1/$notes/reset" ]; }
last_start_is() { [ "$(tail -n 1 "$dir/starts")" = "$*" ]; }
starts_on() { [[ $(tail -n 1 "$dir/starts") == "h$1 "* ]]; }
doctor_says() { [[ $(host_on 3 doctor 2>&1) == *$1* ]]; } # PATTERN
expect_doctor() { soon 40 doctor_says "$1" || fail "the doctor does not say \"$1\": $(host_on 3 doctor)"; }

echo "-- a host that cannot reset itself runs the VM, and the doctor says so"
define
start_on 3
expect_doctor "web cannot be fenced on n3*cannot reset itself*allow-late-writes"
stop_web

echo "-- the operator may accept late writes"
define --allow-late-writes
start_on 3
expect 5 "while the VM is stopped" vm define web --disk far/web.img,shared --disk "$dir/shared/files,shared" --cpu 10m --memory 1M
! has_note 3 || fail "n3 has a note"
expect_doctor "web allows late writes"
! doctor_says "cannot be fenced" || fail "$(host_on 3 doctor)"
stop_web
define
host_on 3 node drain n3

echo "-- the note has each disk, and a guest that runs without one gets it"
start_on 2
expect 0 "/var/lib/microvms/web/far/web.img" cat "$dir/h2/$notes/note"
expect 0 "$dir/shared/files" cat "$dir/h2/$notes/note"
guest=$(host_in 2 systemctl show -P MainPID microvm@web.service)
rm "$dir/h2/$notes/reset" "$dir/h2/$notes/note"
host_in 2 systemctl restart blixard.service
until_true 30 is_armed 2
expect 0 "$guest" host_in 2 systemctl show -P MainPID microvm@web.service

echo "-- a host that is cut off lets go, even if its paused systemd leaves virtiofsd running"
fault_pause_init 2
net_cut 2
until_true 60 last_start_is h1 lives
! has_note 2 || fail "n2 still has its note: $(cat "$dir/h2/$notes/cause")"
fault_resume_init 2
net_mend 2
host_back 2
until_true 30 runs_on 1

echo "-- with a valid lease, a stop that cannot let go is not reported, and resets nothing"
get_stuck 1 writer
expect 0 "" vm stop web
expect_doctor "on n1*may still write: microvm-virtiofsd@web.service has not ended"
! vm_is web Stopped || fail "the stop is reported"
thaw
stop_web
! has_note 1 || fail "the stop is reported while n1 has its note"

echo "-- a host that cannot let go is reset before the next guest starts"
start_on 1
last_start_is h1 lives || fail "n1 has been reset"
get_stuck 1 writer
net_cut 1
until_true 60 starts_on 2
last_start_is h2 dead || fail "n2 has started while n1 lived"
echo "all is well"
