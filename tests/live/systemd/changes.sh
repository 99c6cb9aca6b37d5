#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Changes that must reach a unit or its watch on real systemd: of a service's definition, of the
# host's list, of unit files and of the gate's drop-in.
# shellcheck source-path=SCRIPTDIR
BLX_LIVE_DIR=/tmp
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../hosts.sh"
. "$(dirname "$0")/../installed.sh"
. "$(dirname "$0")/../rig/faults.sh"

printf '%s\n' 'unit app*.service' 'unit cmd.service' 'command /bin/*' >"$dir/units.list"
host_unit() {
	installed_unit "$1"
	fault_units "$1" 2
	printf '[Unit]\nAfter=cmd.service\n' >"$dir/h$1/units/keep.target"
}
host_boot() { installed_boot "$1"; }
svc() { host_on 1 --timeout 60s svc "$@"; }
show() { host_in 1 systemctl show -P "$2" "$1"; } # UNIT PROPERTY
shows() { [[ $(show "$1" "$2") == *"$3"* ]]; }
check() { shows "$@" || fail "$2 of $1 is \"$(show "$1" "$2")\", without \"$3\""; }
runs() { host_in 1 pgrep -fx "/bin/sleep $1" >/dev/null; }
says() { [[ $(svc can-run "$1" --node n1 2>&1) == *"$2"* ]]; }
can_run() { svc can-run "$1" --node n1; }
# shellcheck disable=SC2119 # the members need no arguments
hosts_up
fault_slow_reloads 1 0

echo "-- a restart runs the current command, without a reload"
svc define cmd --stop-timeout 9s -- /bin/sleep 1001 # a raise during a run would need one
expect 0 "" svc start cmd --node n1 --wait
svc define cmd --stop-timeout 7s -- /bin/sleep 1002
expect 0 "" svc stop cmd --wait
expect 0 "" svc start cmd --node n1 --wait
check cmd.service TimeoutStopUSec 7s
svc define cmd --stop-timeout 7s -- /bin/sleep 1003
expect 0 "" svc restart cmd --wait
runs 1003 || fail "the restart has not run the new command"

echo "-- so does a start after a failure"
svc define cmd --stop-timeout 7s -- /bin/false
svc restart cmd >/dev/null
until_true 20 shows cmd.service ActiveState failed
svc define cmd --stop-timeout 7s -- /bin/sleep 1004
until_true 40 runs 1004
[ "$(reloads 1)" = 0 ] || fail "command lines have cost $(reloads 1) reloads"

echo "-- an installed unit takes the place of the command, and the reverse"
printf '[Service]\nExecStart=/bin/sleep 1005\n' >"$dir/h1/units/cmd.service"
svc define cmd --stop-timeout 7s
expect 0 "" svc restart cmd --wait
until_true 20 runs 1005
rm "$dir/h1/units/cmd.service"
svc define cmd --stop-timeout 7s -- /bin/sleep 1006
expect 0 "" svc restart cmd --wait
until_true 20 runs 1006

echo "-- a command is replaced while another unit keeps its unit loaded"
host_in 1 systemctl start keep.target
svc define cmd --stop-timeout 7s -- /bin/sleep 1007
expect 0 "" svc restart cmd --wait
runs 1007 || fail "the restart has not run the new command"

echo "-- an installed unit gets a new stop timeout"
svc define app1
expect 0 "" svc start app1 --node n1 --wait
svc define app1 --stop-timeout 3s
expect 0 "" svc stop app1 --wait
expect 0 "" svc start app1 --node n1 --wait
check app1.service TimeoutStopUSec 3s

echo "-- a drop-in that is removed comes back"
drop_in=$dir/h1/units/app1.service.d/zz-blixard.conf
pid=$(show app1.service MainPID)
for removal in "rm /etc/systemd/system/app1.service.d/zz-blixard.conf" \
	"rm -r /etc/systemd/system/app1.service.d" "systemctl revert app1.service"; do
	# The removal of the directory fails if the member has already written the file again.
	until_true 20 host_in 1 sh -c "$removal"
	until_true 10 test -e "$drop_in"
	until_true 20 shows app1.service BindsTo blixard-guard
done

echo "-- systemd is executed again"
fault_slow_reloads 1 0
host_in 1 systemctl daemon-reexec

echo "-- the host's list changes, in both directions, and a mistake in it stops nothing"
svc define app2
until_true 20 can_run app2
host_in 1 sed -i 's/app\*/app1/' /etc/blixard.units
until_true 10 says app2 "does not allow it"
echo "command is no path" | host_in 1 tee -a /etc/blixard.units >/dev/null
sleep 2 # nothing may happen
can_run app1 >/dev/null || fail "the last good list is not in force"
host_in 1 cp "$dir/units.list" /etc/blixard.units
until_true 10 can_run app2
until_true 10 can_run app1
check app1.service MainPID "$pid"
[ "$(reloads 1)" = 1 ] || fail "$(reloads 1) reloads, where only systemd's own was due"

echo "-- a unit is masked, removed and installed, without a reload"
mv "$dir/h1/units/app2.service" "$dir/app2.service"
until_true 10 says app2 "not installed"
ln -s /dev/null "$dir/h1/units/app2.service"
until_true 10 says app2 masked
mv "$dir/app2.service" "$dir/h1/units/app2.service"
until_true 10 can_run app2

echo "-- a service that becomes shared loses its gate"
expect 0 "" svc stop app1 --wait
svc define app1 --shared
expect 0 "Running on n1" svc start app1 --node n1 --wait
[ ! -e "$drop_in" ] || fail "the shared unit has a gate"
