#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A service never starts on a directory that is empty, old, a copy or not mounted. The member of
# host 1 is root, and the others are not. Each start of a unit adds its host to the file "starts".
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"
. "$(dirname "$0")/installed.sh"

own=$dir/own shared=$dir/shared
mkdir -p "$own" "$shared" "$dir/server/real/db" "$dir"/disk{1,2,3}/db
printf 'unit *.service\ndata %s/db unit=own.service\ndata %s/*\n' "$own" "$shared" >"$dir/units.list"
printf 'data %s\n' /run/late/db "$dir/early/db" >>"$dir/units.list"
mkdir -p "$dir/late/db" "$dir/early/db"

host_unit() { # I
	local name
	installed_unit "$1"
	[ "$1" != 1 ] || printf '[Service]\nUser=root\nCapabilityBoundingSet=~\nProtectSystem=no\nProtectControlGroups=no\nProtectProc=default\nProcSubset=all\nSystemCallFilter=\n' \
		>"$dir/h1/units/blixard.service.d/z-root.conf"
	for name in own shared; do
		printf '[Service]\nUser=nobody\nRestart=on-failure\nExecStart=/bin/sh -c "%s"\n' \
			"echo h$1 >>$dir/$name/db/starts; exec sleep infinity" >"$dir/h$1/units/$name.service"
	done
	printf '[Service]\nRestart=on-failure\nExecStart=/bin/sh -c "%s"\n' \
		"echo h$1 >>$dir/early/db/starts; exec sleep infinity" >"$dir/h$1/units/early.service"
	printf '%s\n' '[Service]' 'ExecStart=/bin/sleep infinity' >"$dir/h$1/units/late.service"
	printf '%s\n' '[Service]' Type=oneshot RemainAfterExit=yes ExecStart=/bin/true >"$dir/h$1/units/role.service"
	printf '%s\n' '[Mount]' "What=$dir/late" Where=/run/late Type=none Options=bind,nofail \
		>"$dir/h$1/units/run-late.mount"
}
host_boot() { # I: without its mounts
	installed_boot "$1" election-timeout-ms=300
	printf '/dev/none %s none bind 0 0\n' "$own" "$shared" | host_in "$1" tee /etc/fstab >/dev/null
}
mount_own() { host_in "$1" mount --bind "$dir/disk$1" "$own"; }
mount_shared() { host_in "$1" mount --bind "$dir/server/${2:-real}" "$shared"; }
chown nobody "$dir/server/real/db" "$dir"/disk?/db
# shellcheck disable=SC2119 # the installed unit has the arguments
hosts_up_quick
for i in 1 2 3; do mount_own $i; done
mount_shared 1
mount_shared 2

b() { host_on 2 --timeout 30s "$@"; }
is() { [ "$(field 2 "$1" "$2")" = "$3" ]; }       # SERVICE FIELD VALUE
says() { [[ $(field 2 "$1" detail) == *"$2"* ]]; } # SERVICE TEXT
refused() { soon 20 says "$@" || fail "no \"$2\" in: $(b svc show "$1")"; }
started() { [ "$(paste -sd' ' "$1/db/starts")" = "$2" ] || fail "$1 has the starts $(cat "$1/db/starts")"; }
has_started() { (started "$@") 2>/dev/null; }
is_stamped() { is "$1" data_stamp.serial "$(jq .serial "$2/db/.blixard-data")"; } # SERVICE DISK
main_pid() { host_in "$1" systemctl show -P MainPID "$2.service"; }

echo "-- an empty local directory gets its stamp when the program has filled it"
b svc define own --data "$own/db" --stop-timeout 1s
b svc start own --node n1 --wait
until_true 20 is_stamped own "$dir/disk1"
[ "$(stat -c %U "$dir/disk1/db/.blixard-data")" = nobody ] || fail "the stamp has another owner"
cp -a "$dir/disk1/db/." "$dir/disk3/db"
expect 5 "its data is on n1" b svc migrate own --to n3 --wait

echo "-- a first start waits for a host that has the unit and lacks the line, and for no other"
allow_old() { host_in "$1" sh -c 'echo data /run/old >>/etc/blixard.units'; }
for i in 1 2; do host_in $i sh -c 'cd /etc/systemd/system; cp late.service old.service'; done
host_in 1 sh -c 'mkdir /run/old; touch /run/old/table'
allow_old 2
b svc define old --data /run/old
b svc start old
refused old "n1 cannot look into /run/old"
allow_old 1
until_true 30 svc_runs 2 old n1

echo "-- the doctor suspects a path that does not exist"
b svc stop old --wait
b svc set old --data none
host_in 1 rm -r /run/old
b svc set old --data /run/old
b svc start old --node n1 --wait
diagnosed "old runs on n1, but the directory of its data is missing" b
b svc stop old --wait

echo "-- an existing directory is suspect too, until it has a file"
host_in 1 mkdir /run/old
b svc start old --node n1 --wait
diagnosed "old runs on n1, but the directory of its data is missing or empty" b
for verb in status data; do expect 0 "n1 has found no file in /run/old yet" b svc $verb old; done
host_in 1 touch /run/old/table
is_trusted() { [[ $(b svc data old; b doctor) != *@("no file in"|"missing or empty")* ]]; }
until_true 30 is_trusted
b svc stop old --wait

echo "-- the copy that an acceptance replaces is named, once the accepted one has started"
copies_are() { [ "$(b svc data old -o json | jq -c "[.copies[] | $1]")" = "$2" ] || fail "$(b svc data old)"; }
copies_are '[.node, .content, .stamp.state, .files, .older_than]' \
	'[["n1","files","current",1,""],["n2","missing",null,null,"n1"],["n3","unknown",null,null,"n1"]]'
expect 1 "Take the older copy?" script -qec "$(printf '%q ' "$BLIXARD" --socket "$dir/h1/sock") svc data old --accept n2" /dev/null <<<n
[ "$(b svc data old -o json | jq -r .accepted)" = "" ] || fail "a choice that was not confirmed has been made"
expect 0 "n1 has a newer copy (0 B in 1 file, stamp: serial" b svc data old --accept n2 </dev/null
[ "$(b svc data old -o json | jq -c '[.current, .left]')" = '[["n1"],[]]' ] || fail "$(b svc data old)"
b svc start old --wait
[ "$(b svc data old -o json | jq -c '[.current, .left]')" = '[["n2"],["n1"]]' ] || fail "$(b svc data old)"
b svc stop old --wait

echo "-- shared data must not be empty at its first start"
b svc define shared --data "$shared/db,shared,allow-late-writes" --stop-timeout 1s
b svc start shared --node n1
until_true 20 is shared reason NoData # on whichever node was tried last
expect 1 "is empty" b svc can-run shared --node n1
stamp=$dir/server/real/db/.blixard-data
echo '{"id": 7, "serial": 1, "service": "shared", "node": "x1", "state": "current", "cluster": "0123"}' >"$stamp"
touch "$dir/server/real/db/table"
expect_soon 1 "another cluster may run it on x1" b svc can-run shared --node n1
rm "$stamp"
until_true 30 svc_runs 2 shared 'n1|n2'
[ "$(jq -r .cluster "$stamp")" = "$(b cluster status -o json | jq -r .cluster_id)" ] || fail "the stamp lacks the cluster"
svc_runs 2 shared n1 || b svc migrate shared --to n1 --wait

echo "-- a target refuses before the source stops"
pid=$(main_pid 1 shared)
expect 1 "is not mounted" b svc migrate shared --to n3 --wait
cp -a "$dir/server/real" "$dir/server/copy"
mount_shared 3 copy
expect_soon 1 "is a copy" b svc can-run shared --node n3
expect 1 "is a copy" b svc migrate shared --to n3 --wait

echo "-- a new member leaves the units and their stamps alone"
serial=$(field 2 shared data_stamp.serial)
host_in 1 systemctl restart blixard.service
host_back 1
b svc can-run shared --node n1
[ "$(main_pid 1 shared)" = "$pid" ] || fail "the unit was restarted"
is shared data_stamp.serial "$serial" || fail "$(b svc show shared)"

echo "-- a clean shutdown moves the shared data past the old copy, and the local data waits"
serial=$(field 2 own data_stamp.serial)
: >"$dir/server/real/db/starts"
"$rig/systemd.sh" stop "$dir/h1"
until_true 40 svc_runs 2 shared n2
until_true 10 has_started "$dir/server/real" h2
is_stamped shared "$dir/server/real" || fail "$(b svc show shared)"
is own data_stamp.serial $((serial + 1)) || fail "no stamp at the shutdown: $(b svc show own)"
expect_soon 1 "is an old copy" b svc can-run shared --node n3

echo "-- it returns by itself when its disk is mounted, however late"
host_boot 1
refused own "is not mounted"
mount_own 1
until_true 30 svc_runs 2 own n1
until_true 10 has_started "$dir/disk1" "h1 h1"
is own failures 0 || is own failures null || fail "$(b svc show own)"
started "$dir/disk3" h1
[ ! -e "$dir/disk2/db/starts" ] || fail "it has started on an empty directory"

echo "-- an old copy in its place is refused, until an operator accepts it"
b svc stop own --wait
cp -a "$dir/disk3/db/." "$dir/disk1/db"
b svc start own
refused own "is an old copy"
refused own "blixard svc data own --accept n1"
out=$(b svc data own --accept n1)
[[ $out != *--accept* ]] || fail "it still advises what was just done: $out"
until_true 30 svc_runs 2 own n1
until_true 10 has_started "$dir/disk1" "h1 h1"

echo "-- systemd does not restart a unit on a directory that was swapped under it"
rm "$dir/server/copy/db/starts"
mount_shared 2 copy
host_in 2 systemctl kill -s KILL shared.service
until_true 20 is shared reason NoData
expect 1 "is an old copy" b svc can-run shared --node n2
[ ! -e "$dir/server/copy/db/starts" ] || fail "it has started on the copy"
mount_shared 1
until_true 40 svc_runs 2 shared n1

echo "-- data that is declared during a run is guarded without a restart"
is_active() { [ "$(host_unit_is 2 "$1")" = active ]; }
lacks_stamp() { [[ $(b doctor) == *"late runs on n2 without a stamp"* ]]; }
has_stamp() { ! lacks_stamp; }
host_in 2 systemctl start run-late.mount
touch "$dir/late/db/table"
mkdir "$dir/late/db/.blixard-data.new" # no stamp can be written
b svc define late --data none --stop-timeout 1s
b svc start late --node n2 --wait
pid=$(main_pid 2 late)
b svc set late --data /run/late/db,shared,allow-late-writes
until_true 20 is_active blixard-prober-late.service
until_true 20 lacks_stamp
rmdir "$dir/late/db/.blixard-data.new"
until_true 20 has_stamp
[ "$(main_pid 2 late)" = "$pid" ] || fail "the unit was restarted"
b svc stop late --wait
! is_active run-late.mount || fail "the mount of the data has outlasted the stop"

echo "-- systemd does not restart a unit whose declared directory has never passed the check"
b svc define early --data none --stop-timeout 1s
b svc start early --node n2 --wait
until_true 10 has_started "$dir/early" h2
echo '{"id": 7, "serial": 1, "service": "other", "node": "n1", "state": "current"}' >"$dir/early/db/.blixard-data"
b svc set early --data "$dir/early/db"
refused early "has other data"
host_in 2 systemctl kill -s KILL early.service
is_refused() { is early seen Failed && is early reason NoData; }
is_decided() { is_refused || ! has_started "$dir/early" h2; }
until_true 20 is_decided
started "$dir/early" h2
b svc data early --accept n2 </dev/null
until_true 30 has_started "$dir/early" "h2 h2"
b svc stop early --wait

echo "-- a service that stays keeps its parts without a lease, also across a crash"
b svc set late --parts role.service --without-quorum stay
b svc start late --node n2 --wait
until_true 20 is late waiver InEffect
pid=$(main_pid 2 late)
net_cut 2
has_no_guard() { ! is_active blixard-guard.service; }
until_true 30 has_no_guard
[ "$(main_pid 2 late)" = "$pid" ] || fail "the unit has not stayed"
host_in 2 systemctl kill -s KILL late.service
runs_again() { is_active late.service && [ "$(main_pid 2 late)" != "$pid" ]; }
until_true 30 runs_again
net_mend 2
host_back 2
b svc stop late --wait
for part in run-late.mount role.service; do
	! is_active $part || fail "$part has outlasted the stop"
done
