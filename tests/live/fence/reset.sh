#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A host that lets go of shared data in time lives on. One that cannot ends its PID namespace before
# the next owner starts.
# The arguments name the stories. One that resets n1 must be the last.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/live/hosts.sh
. "$(dirname "$0")/../hosts.sh"
# shellcheck source=tests/live/rig/faults.sh
. "$(dirname "$0")/../rig/faults.sh"
# shellcheck source=tests/live/fence/storage.sh
. "$(dirname "$0")/storage.sh"

chmod 755 "$dir"
storage_up
mkdir "$dir/shared/db"
touch "$dir/shared/db/table"

# At each start it notes whether the member of n1 lives.
cat >"$dir/db" <<END
#!/bin/sh
echo "\$(uname -n) \$(flock -n $dir/n1.lives echo dead || echo lives)" >>$dir/starts
while sleep 0.1; do echo >$dir/trap/\$(uname -n); done
END
chmod 755 "$dir/db"
for i in 1 2 3; do
	units=$dir/h$i/units
	mkdir -p "$units/multi-user.target.wants"
	printf '%s\n' '[Service]' "ExecStart=$dir/db" >"$units/db.service"
	printf '%s\n' '[Mount]' "What=$dir/shared" Where=/run/shared Type=none Options=bind,nofail \
		>"$units/run-shared.mount"
done
printf '%s\n' '[Service]' "ExecStart=/usr/bin/flock $dir/n1.lives sleep infinity" \
	>"$dir/h1/units/lives.service"
ln -s ../lives.service "$dir/h1/units/multi-user.target.wants/"
# shellcheck disable=SC2119 # the arguments of the script are stories
hosts_up_quick
trap finish EXIT
printf 'unit *\ndata /run/shared/db\n' >"$dir/units.list"
for i in 1 2 3; do host_in $i cp "$dir/units.list" /etc/blixard.units; done

svc() { host_on 3 --timeout 60s svc "$@"; }
has_note() { [ -e "$dir/h$1/run/blixard/notes/db.service/note" ]; }
has_no_note() { ! has_note "$1"; }
last_start_is() { [ "$(tail -n 1 "$dir/starts")" = "$*" ]; }
doctor_says() { [[ $(host_on "$1" --timeout 2s doctor 2>&1) == *$2* ]]; } # I PATTERN

fence_ms=0
promises() { svc show db -o json | jq -e --argjson ms "$1" '(.fence_agreed // 0) == $ms and ($ms == 0 or .fence_epoch == .epoch)' >/dev/null; }
await_promise() { until_true 30 promises "$fence_ms"; }

runs_on() { # I
	expect 0 "" svc stop db --wait
	expect 0 "" svc start db --node "n$1" --wait
	until_true 30 svc_runs 3 db "n$1"
	await_promise
}
starts_on() { [[ $(tail -n 1 "$dir/starts") == "h$1 "* ]]; }
survivor='SIGKILL has not ended*db.service: *(db, state D)'

unfit() {
	echo "-- a container cannot reset itself, and is unfit"
	soon 30 is_unfit || fail "$(svc can-run db --node n3 2>&1)"
	soon 30 doctor_says 3 "n3 cannot reset itself" || fail "$(host_on 3 doctor)"
}
is_unfit() { [[ $(svc can-run db --node n3 2>&1) == *"cannot reset itself"*watchdog*allow-late-writes* ]]; }

lets_go() {
	echo "-- a host that is cut off lets go, even while its systemd is paused"
	runs_on 2
	has_note 2 || fail "n2 runs the service without a note"
	expect 0 "" host_in 2 systemctl is-active blixard-prober-db.service
	fault_pause_init 2
	net_cut 2
	until_true 60 last_start_is h1 lives
	has_no_note 2 || fail "n2 still has its note: $(cat "$dir"/h2/run/blixard/notes/*/cause)"
	expect 32 "" host_in 2 mountpoint -q /run/shared
	fault_resume_init 2
	net_mend 2
	host_back 2
	until_true 30 svc_runs 3 db n1
}

guard_ends() {
	echo "-- so does a host whose guard ends under a valid lease, as at a shutdown"
	runs_on 1
	guard=$(host_in 1 systemctl show -P MainPID blixard-guard.service)
	fault_pause_init 1
	host_in 1 sh -c "kill -KILL $guard"
	soon 20 has_no_note 1 || fail "n1 still has its note: $(cat "$dir"/h1/run/blixard/notes/*/cause)"
	expect 32 "" host_in 1 mountpoint -q /run/shared
	fault_resume_init 1
	host_back 1
	until_true 30 svc_runs 3 db 'n1|n2'
}

stuck_stop() {
	echo "-- with a valid lease, a stop that cannot let go is not reported, and resets nothing"
	runs_on 1
	get_stuck 1 db
	expect 0 "" svc stop db
	soon 40 doctor_says 3 "on n1*$survivor" || fail "$(host_on 3 doctor)"
	until_true 30 has_given_up
	! host_on 3 --timeout 1s svc stop db --wait 2>/dev/null || fail "the stop is reported"
	has_note 1 || fail "n1 has removed its note"
	soon 40 names_cause || fail "$(svc status db)"
	thaw
	expect 0 "" svc stop db --wait
	has_no_note 1 || fail "the stop is reported while n1 has its note"
}
names_cause() { [[ $(svc status db) == *"may still write: db.service has not ended"* ]]; }
has_given_up() { [ "$(host_unit_is 1 db.service)" = failed ]; }

resets() { # COMMAND...: the fault
	echo "-- a host that cannot let go is reset before the next owner starts: $*"
	svc_runs 3 db n1 || runs_on 1
	until_true 30 last_start_is h1 lives
	await_promise
	get_stuck 1 db
	"$@"
	until_true 60 starts_on 2
	last_start_is h2 dead || fail "n2 has started while n1 lived"
	thaw
}
cut_off() { resets net_cut 1; }
killed_guard() { resets host_in 1 systemctl kill --signal=KILL blixard-guard.service; }

accepted() {
	echo "-- the operator may accept late writes; the host that is cut off names its survivors"
	expect 0 "" svc stop db --wait
	expect 0 "" svc set db --data /run/shared/db,shared,allow-late-writes
	until_true 30 svc can-run db --node n3
	runs_on 3
	soon 30 doctor_says 3 "db allows late writes" || fail "$(host_on 3 doctor)"
	get_stuck 3 db
	net_cut 3
	soon 40 doctor_says 3 "on n3*$survivor" || fail "$(host_on 3 doctor)"
	thaw
	net_mend 3
	host_back 3
	expect 0 "" svc stop db --wait
	expect 0 "" svc set db --data /run/shared/db,shared
}

# The stories after this one would wait for minutes if the stop timeout counted.
short_fence() {
	echo "-- shared data does not take the fence timeout of failover.time, but may have its own"
	expect 0 "" svc set db --stop-timeout 60s
	expect 0 "" host_on 3 config set failover.time 8s
	runs_on 2
	promises 0 || fail "shared data has the default: $(svc show db)"
	expect 0 "" svc set db --fence-timeout 3s
	fence_ms=3000
	await_promise
}

expect 0 "" svc define db --data /run/shared/db,shared --parts run-shared.mount --stop-timeout 2s
for story in "$@"; do "$story"; done
echo "all is well"
