#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Units that ran or were enabled before their service was defined, as a package leaves them, and
# units that some hosts lack or forbid. The members run by the installed units.
# shellcheck source-path=SCRIPTDIR
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../hosts.sh"
. "$(dirname "$0")/../installed.sh"

printf '%s\n' 'unit app-*.service' 'command /bin/sleep' >"$dir/units.list"
host_unit() { installed_unit "$1"; }
host_boot() { installed_boot "$1" election-timeout-ms=500; }

# Each copy holds a lock for as long as it lives, and says so if another one has it. Then it
# says that it is up: systemd calls it active before its first line has run.
cat >"$dir/copy" <<E2
#!/bin/bash
exec 9>>"$dir/\$1.lock"
flock -n 9 || hostname >>"$dir/\$1.twice"
trap 'sleep \${2:-0}; exit 0' TERM
hostname >>"$dir/\$1.up"
sleep infinity 9>&- & # until the service is stopped
wait
E2
chmod 755 "$dir/copy"
install_on() { # I NAME [SECONDS TO STOP]
	printf '[Service]\nKillMode=mixed\nExecStart=%s %s %s\n[Install]\nWantedBy=multi-user.target\n' \
		"$dir/copy" "$2" "${3:-}" >"$dir/h$1/units/app-$2.service"
}
define() { host_on 1 svc define "$1" --unit "app-$1.service" "${@:2}"; }
says() { [[ $(field 1 "$1" 'reason + ":" + .detail') == *"$2"* ]]; }
is() { [ "$(host_unit_is "$1" "app-$2.service")" = "$3" ]; }
came_up() { until_true 20 grep -qx "h$1" "$dir/$2.up"; } # I NAME
never_twice() { # I NAME: until the copy on that host has come up
	came_up "$@"
	[ ! -e "$dir/$2.twice" ] || fail "$2 ran twice: $(cat "$dir/$2.twice")"
}
avoids() { [[ $(host_on 1 place explain --name "$1" 2>&1) == *"$2"* ]]; }

# shellcheck disable=SC2119 # the members need no arguments
hosts_up
for setting in host.lease=3s health.degraded_after=2s health.failed_after=4s; do
	host_on 1 config set "${setting%=*}" "${setting#*=}" >/dev/null
done
for i in 1 2 3; do
	install_on "$i" slow 2
	install_on "$i" cut
	install_on "$i" boot
	install_on "$i" forced
done
printf '[Service]\nExecCondition=/bin/sh -c "[ ! -e /run/busy ] || sleep 1"\n' \
	>>"$dir/h3/units/app-slow.service"

echo "-- a copy that is slow to stop"
host_in 2 systemctl start app-slow.service
came_up 2 slow
define slow
until_true 20 says slow "UnitActive:its unit runs on n2"
is 2 slow active || fail "the definition has stopped the unit"
expect 0 "Running on n1" host_on 1 --timeout 40s svc start slow --node n1 --wait
is 2 slow inactive || fail "it still runs on n2"
never_twice 1 slow

echo "-- a package's script restarts the unit on a host that has never run a service"
until_true 20 host_in 3 systemctl restart app-slow.service
for round in 1 2 3 4; do
	[ "$round" != 4 ] || touch "$dir/h3/run/busy" # the gate answers late, as on a busy host
	expect 0 "" host_in 3 systemctl restart app-slow.service
	is 3 slow inactive || fail "it is $(host_unit_is 3 app-slow.service) on n3"
done

echo "-- a service that is slow to stop delays no other start on its host"
install_on 1 stuck 600
install_on 1 quick
define stuck --stop-timeout 60s
define quick
expect 0 "Running on n1" host_on 1 --timeout 40s svc start stuck --node n1 --wait
came_up 1 stuck
host_on 1 svc stop stuck
until_true 20 is 1 stuck deactivating
expect 0 "Running on n1" host_on 1 --timeout 40s svc start quick --node n1 --wait
is 1 stuck deactivating || fail "the start has waited for the stop"
host_in 1 systemctl kill -s KILL app-stuck.service

echo "-- a restart with a command that the list forbids fails, each time"
host_on 1 svc define app-line -- /bin/sleep infinity
expect 0 "Running" host_on 1 --timeout 40s svc start app-line --wait
host_on 1 svc set app-line -- /bin/true
for _ in 1 2 3; do expect 1 "/bin/true" host_on 1 --timeout 40s svc restart app-line --wait; done
expect 0 "Stopped" host_on 1 --timeout 40s svc stop app-line --wait

echo "-- a start on a node that does not fit does not bind the next start"
host_on 1 node drain n3
expect 5 "n3 is Draining" host_on 1 --timeout 40s svc start app-line --node n3 --wait
host_on 1 svc set app-line -- /bin/sleep infinity
expect 0 "Running" host_on 1 --timeout 40s svc start app-line --wait
expect 0 "Stopped" host_on 1 --timeout 40s svc stop app-line --wait
host_on 1 node undrain n3

echo "-- a process that a stopped unit has left behind"
for i in 1 2; do
	install_on "$i" left
	printf '[Service]\nKillMode=none\n' >>"$dir/h$i/units/app-left.service"
done
host_in 2 systemctl start app-left.service
came_up 2 left
host_in 2 systemctl stop app-left.service
! flock -n "$dir/left.lock" true || fail "the stop has left no process behind"
define left
expect 0 "Running on n1" host_on 1 --timeout 40s svc start left --node n1 --wait
never_twice 1 left

echo "-- a copy on a host that is cut off"
host_in 3 systemctl start app-cut.service
came_up 3 cut
net_cut 3
until_true 30 define cut
until_true 30 host_on 1 svc start cut --node n1
until_true 30 says cut "GatePending:the first start waits for n3 to gate the unit: the node does not"
is 1 cut inactive || fail "it has started on n1"
net_mend 3
until_true 40 svc_runs 1 cut n1
never_twice 1 cut

echo "-- a unit that is enabled on a host that is off"
host_in 3 systemctl -q enable app-boot.service
host_kill 3
until_true 30 define boot
until_true 30 host_on 1 svc start boot --node n1
until_true 30 says boot "waits for n3"

echo "-- a start that is forced meanwhile"
define forced
host_on 1 svc start forced --node n2
until_true 30 says forced "waits for n3"
expect 0 "Running on n2" host_on 1 --timeout 40s svc start forced --force --wait
host_boot 3
until_true 60 svc_runs 1 boot n1
never_twice 1 boot

echo "-- a failover passes by a host that lacks the unit"
install_on 2 some
install_on 3 some
define some --stop-timeout 500ms
host_back 3
expect 0 "Running on n3" host_on 1 --timeout 40s svc start some --node n3 --wait
came_up 3 some
until_true 20 avoids some "does not have the unit installed"
expect 0 "n2" host_on 1 failover n3 --dry-run
host_kill 3
until_true 60 svc_runs 1 some n2
[ "$(field 1 some failures)" = 0 ] || fail "it was tried on n1"
never_twice 2 some

echo "-- a host that forbids the unit, and then allows it"
install_on 1 some
printf 'unit app-%s.service\n' slow quick cut boot forced | host_in 1 tee /etc/blixard.units >/dev/null
until_true 30 avoids some "does not allow the unit"
expect 1 "does not allow it" host_on 1 svc can-run some --node n1
host_in 1 cp "$dir/units.list" /etc/blixard.units
until_true 30 eval '! avoids some "the unit"'
expect 0 "yes" host_on 1 svc can-run some --node n1
