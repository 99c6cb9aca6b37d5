#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A service with a role and a mount as its parts, on three hosts.
BLX_LIVE_DIR=/tmp # /var of a host is another
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/live/hosts.sh
. "$(dirname "$0")/../hosts.sh"

# Each event says whether the disk is mounted at that moment.
cat >"$dir/event" <<END
#!/bin/sh
if mountpoint -q /run/disk; then mounted=+; fi
echo "\$(uname -n):\$1\$mounted" >>$dir/events
[ ! -e "$dir/fails-\$1" ]
END
chmod 755 "$dir/event"
mkdir "$dir/disk"
for i in 1 2 3; do
	units=$dir/h$i/units
	mkdir -p "$units"
	printf '%s\n' '[Service]' Type=oneshot RemainAfterExit=yes "ExecCondition=$dir/event promote" \
		ExecStart=/bin/true "ExecStop=$dir/event demote" >"$units/role.service"
	printf '%s\n' '[Mount]' "What=$dir/disk" Where=/run/disk Type=none Options=bind,nofail >"$units/run-disk.mount"
	printf '%s\n' '[Unit]' RequiresMountsFor=/run/disk '[Service]' "ExecStartPre=$dir/event start" \
		'ExecStart=/bin/sleep infinity' "ExecStopPost=$dir/event stop" >"$units/db.service"
	printf '%s\n' '[Unit]' RequiresMountsFor=/run/disk '[Service]' Type=oneshot ExecStart=/bin/true >"$units/backup.service"
	printf '%s\n' '[Service]' Type=oneshot RemainAfterExit=yes ExecStart=/bin/true \
		"ExecStop=/usr/bin/flock $dir/lock /bin/true" >"$units/slow.service"
done
rm "$dir/h3/units/role.service"
: >"$dir/events"
# shellcheck disable=SC2119 # the default options
hosts_up_quick

svc() { host_on 1 --timeout 60s svc "$@"; }
are_events() { [ "$(xargs <"$dir/events")" = "$*" ]; }
events() { # EVENT...: all since the last call
	soon 30 are_events "$@" || fail "the events are: $(xargs <"$dir/events"); expected: $*"
	: >"$dir/events"
}
is_mounted() { host_in "$1" mountpoint -q /run/disk; }
is_unmounted() { ! is_mounted "$1"; }
says() { [[ $(svc status "$1") == *"$2"* ]]; }
has_failed() { grep -q "service $1 has failed.*$2" "$dir/h3.log"; } # its status says so until the next try
is_refused() { # I: nothing of the service comes up there, whoever asks
	local unit
	for unit in db.service role.service run-disk.mount backup.service; do
		host_in "$1" systemctl start $unit 2>/dev/null || true
		is_unmounted "$1" || fail "a start of $unit has mounted the disk on n$1"
	done
	! grep "^h$1:" "$dir/events" || fail "a refused start has run something on n$1"
}

echo "-- a host that lacks a part cannot run the service"
expect 0 "" svc define db --parts role.service,run-disk.mount --stop-timeout 2s
lacks_role() { [[ $(svc can-run db --node n3 2>&1) == *"role.service is not installed"* ]]; }
until_true 30 lacks_role

echo "-- the first start waits for a part that is up elsewhere, and starts the parts in order"
host_in 2 systemctl start role.service
expect 0 "" svc start db --node n1 --wait
events h2:promote h2:demote h1:promote h1:start+
! says db "cannot be fenced" || fail "$(svc status db)"

echo "-- other hosts refuse the parts"
is_refused 2
host_in 2 mount --bind --mkdir "$dir/disk" /run/disk
until_true 30 is_unmounted 2

echo "-- a migration takes them down in reverse first"
expect 0 "" svc migrate db --to n2 --wait
events h1:stop+ h1:demote h2:promote h2:start+

echo "-- a part that is unmounted by hand stops the unit, and is named"
host_in 2 umount /run/disk
until_true 30 has_failed db "its part run-disk.mount has stopped"
events h2:stop h2:start+
until_true 30 svc_runs 1 db n2

echo "-- a busy mount holds up the move, also across a restart of the member"
host_in 2 systemd-run -q --unit user-of-disk sh -c 'cd /run/disk && touch busy && exec sleep infinity'
until_true 30 test -e "$dir/disk/busy"
svc migrate db --to n1 >/dev/null
until_true 30 says db "its part run-disk.mount is still mounted"
host_in 2 systemctl restart blixard.service
host_ready 2
host_back 2
events h2:stop+
host_in 2 systemctl stop user-of-disk.service
events h2:demote h1:promote h1:start+
until_true 30 svc_runs 1 db n1

echo "-- in a partition systemd takes them down without the member, and refuses them"
kill_member() { host_in 1 systemctl kill --signal "$1" blixard.service; }
net_cut 1
kill_member STOP
events h1:stop+ h1:demote h2:promote h2:start+
is_refused 1
kill_member CONT
net_mend 1
host_back 1

echo "-- a shutdown hands the service over after its parts"
"$rig/systemd.sh" stop "$dir/h2"
events h2:stop+ h2:demote h1:promote h1:start+
! grep "leaves its services to a failover" "$dir/h2.log" || fail "the handover was given up"

echo "-- a host that wants them at boot refuses them, and boots"
mkdir "$dir/h2/units/local-fs.target.requires" "$dir/h2/units/sysinit.target.wants"
ln -s ../run-disk.mount "$dir/h2/units/local-fs.target.requires/"
ln -s ../db.service "$dir/h2/units/multi-user.target.wants/"
host_boot 2
host_ready 2
host_back 2
[ "$(host_unit_is 2 local-fs.target)" = active ] || fail "n2 has not reached local-fs.target"
is_unmounted 2 || fail "n2 has mounted the disk at boot"
events

echo "-- a role that fails to stop holds up the stop"
touch "$dir/fails-demote"
svc stop db >/dev/null
until_true 30 says db "its part role.service has failed to stop"
rm "$dir/fails-demote"
host_in 1 systemctl reset-failed role.service
expect 0 "" svc stop db --wait
events h1:stop+ h1:demote

echo "-- a part that is dropped loses its gate, and so do all at a release"
has_gate() { compgen -G "$dir/h$1/units/$2.d/zz-blixard*" >/dev/null; }
has_no_gate() { ! has_gate "$@"; }
expect 0 "" svc set db --parts run-disk.mount
for i in 1 2 3; do until_true 30 has_no_gate $i role.service; done
has_gate 2 run-disk.mount || fail "the mount has lost its gate"
expect 0 "" svc rm db
is_released() { svc release db.service && has_no_gate 1 run-disk.mount && has_no_gate 2 run-disk.mount; }
until_true 30 is_released
has_no_gate 2 db.service || fail "files of the gate are left"
host_in 2 systemctl start run-disk.mount
is_mounted 2 || fail "the released mount is still refused"
host_in 2 systemctl stop run-disk.mount

echo "-- a command has parts too, and a part that fails is named"
touch "$dir/fails-promote"
expect 0 "" svc define line --parts role.service,run-disk.mount,slow.service --on n1 -- /bin/sleep infinity
svc start line >/dev/null
until_true 30 has_failed line "its part role.service is not active after its start"
rm "$dir/fails-promote"
until_true 30 svc_runs 1 line n1
is_mounted 1 || fail "the command runs without its mount"
exec {lock}>"$dir/lock"
flock "$lock" # the last part stops first, and the role's own stop waits for it
host_in 1 systemctl stop --no-block role.service
until_true 30 has_failed line "its part role.service has stopped"
flock --unlock "$lock"
until_true 30 svc_runs 1 line n1
expect 0 "" svc stop line --wait
is_unmounted 1 || fail "the mount has outlasted the stop"
echo "all is well"
