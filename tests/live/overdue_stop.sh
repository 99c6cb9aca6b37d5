#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Shared services are started again while their stops hang. Each host still kills its unit when the stop is overdue.
# n2 does so although its member restarts, and n3 twice, because ExecStopPost= hangs, too.
# A restart gets the time that its unit allows.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"

hosts_up_quick --election-timeout-ms 300
b() { host_on 1 --timeout 30s "$@"; }
main_pid() { host_in "$1" systemctl show -P MainPID "$2.service"; }
is_stopping() { [ "$(host_unit_is "$1" "$2.service")" = deactivating ]; }
runs_anew() { [ "$(host_unit_is "$1" "$2.service")" = active ] && [ "$(main_pid "$@")" != "${old[$2]}" ]; }

declare -A old
given() { # HOST SERVICE LINE...
	printf '%s\n' '[Service]' 'ExecStart=/bin/sleep infinity' TimeoutStopSec=infinity "${@:3}" \
		>"$dir/h$1/units/$2.service"
	host_in "$1" systemctl daemon-reload
	b svc define "$2" --unit "$2.service" --shared --on "n$1" --stop-timeout 1s
	b svc start "$2" --wait
	old[$2]=$(main_pid "$1" "$2")
}

given 1 web1 KillSignal=SIGCONT
given 2 web2 KillSignal=SIGCONT
given 3 web3 KillSignal=SIGCONT 'ExecStopPost=/bin/sleep infinity'
given 1 slow 'ExecStop=/bin/sleep 10' 'ExecStop=/bin/touch /run/saved'

b svc restart slow
for i in 3 1 2; do
	b svc stop "web$i"
	until_true 30 is_stopping "$i" "web$i"
	b svc start "web$i"
done
host_in 2 systemctl restart blixard
for i in 1 2 3; do
	until_true 20 runs_anew "$i" "web$i"
	until_true 30 b svc status "web$i"
done
until_true 20 runs_anew 1 slow
host_in 1 test -e /run/saved || fail "the stop of a restart was cut short"

echo "-- a kill is recorded as one"
b svc define deaf --stop-timeout 1s --on n1 -- /bin/sh -c 'trap "" TERM; [ -e /run/hears ] && trap - TERM; exec sleep infinity'
b svc start deaf --wait
expect 0 "deaf was killed" b svc restart deaf --wait
expect 0 "deaf was killed" b svc stop deaf --wait
host_in 1 touch /run/hears
b svc start deaf --wait
b svc stop deaf --wait
b svc show deaf -o json | jq -e '(.killed | not) and [.outcomes[] | .killed == true] == [false, true, false]'
echo "overdue_stop: ok"
