#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Migrations and a drain take local data along, by the installed units. The service appends numbers
# to a file in its data, and to one outside: a lost write shows as a difference.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"
. "$(dirname "$0")/installed.sh"

db=/var/lib/db
printf 'unit *.service\ndata %s\n' $db >"$dir/units.list"
install -o nobody /dev/null "$dir/acknowledged"
cat >"$dir/db.sh" <<-SCRIPT
	trap exit TERM
	n=\$(wc -l <$db/rows)
	while :; do n=\$((n + 1)); echo \$n >>$db/rows && echo \$n >>$dir/acknowledged; sleep 0.1; done # its pace
SCRIPT

host_unit() { # I
	installed_unit "$1"
	printf '[Service]\nUser=nobody\nKillMode=mixed\nExecStart=/bin/sh %s\n' "$dir/db.sh" >"$dir/h$1/units/db.service"
}
host_boot() { installed_boot "$1" election-timeout-ms=300; }
# shellcheck disable=SC2119 # the installed unit has the arguments
hosts_up_quick

b() { host_on 3 --timeout 60s "$@"; }
state_on() { host_in "$1" jq -r .state $db/.blixard-data; }
is_copying() { b migrate show "$1" -o json | jq -e '.copied > 0 and .copied < .total'; }
has_failed() { b migrate history -o json | jq -e --arg id "$1" '.[$id].error_reason == "CopyFailed"'; }
main_pid() { host_in "$1" systemctl show -P MainPID db.service; }
facts_on() { host_in "$1" sh -c "cd $db; stat -c '%n %U %a %h' . sub big link; cksum big"; }

host_in 1 sh -ec "mkdir -m 750 $db; cd $db; mkdir -m 2770 sub; head -c 20M /dev/urandom >big
	ln big link; touch rows; chown -R nobody ."
facts=$(facts_on 1)
b svc define db --data $db --stop-timeout 1s
b svc start db --node n1 --wait
pid=$(main_pid 1)

echo "-- refusals leave the service running"
expect 5 "blixard svc migrate db --to n2 --copy-data" b svc migrate db --to n2
expect 5 "n1, n2: lacks a line in its list of allowed units: data $db copy=yes" b svc migrate db --to n2
expect 2 "require --copy-data" b svc migrate db --to n2 --replace
allow_copy() { host_in "$1" sh -c "echo 'data $db copy=yes' >>/etc/blixard.units"; }
line="add the line \"data $db copy=yes\""
allow_copy 2
expect 1 "n1: /etc/blixard.units allows no copy; $line" b svc migrate db --to n2 --copy-data --wait
allow_copy 1
b node drain n2
expect 6 "to n3: /etc/blixard.units allows no copy; $line" host_on 3 --timeout 4s node drain n1 --copy-data --wait
b node undrain n1
b node undrain n2
host_in 3 test ! -e $db
allow_copy 3
host_in 3 sh -ec "mkdir $db; echo precious >$db/other"
expect 5 "n3: has other files in $db" b svc migrate db --to n3
expect 1 "blixard svc migrate db --to n3 --copy-data --replace" b svc migrate db --to n3 --copy-data --wait
[ "$(b svc can-run db --node n2)" = "does not have the data, which is on n1" ] || fail "$(b svc can-run db --node n2)"

echo "-- so does the death of the target's helper"
id=$(b svc migrate db --to n2 --copy-data --bandwidth 1)
until_true 20 is_copying "$id"
[ "$(state_on 2)" = partial ] || fail "the target is not flagged"
expect 0 "Running" b svc status db
host_in 2 systemctl kill -s KILL 'blixard-data@*'
until_true 20 has_failed "$id"
[ "$(main_pid 1)" = "$pid" ] || fail "the service was stopped"

echo "-- a migration"
b svc migrate db --to n2 --copy-data --wait
svc_runs 3 db n2 || fail "it is not on n2"
[ "$(state_on 1) $(state_on 2)" = "sent current" ] || fail "the stamps are wrong"
[ "$(b svc data db -o json | jq -c '[.current, .left]')" = '[["n2"],["n1"]]' ] || fail "$(b svc data db)"

echo "-- a drain; the way back copies nothing"
b node drain n3
b node drain n2 --copy-data --wait
svc_runs 3 db n1 || fail "it is not on n1"
b node undrain n3
expect 1 "does not have the data" b node restore n2

echo "-- a stopped service"
b svc stop db --wait
b svc migrate db --to n3 --copy-data --replace --wait
b svc start db --wait
svc_runs 3 db n3 || fail "it is not on n3"
b svc stop db --wait
host_in 3 test ! -e $db/other
[ "$(facts_on 3)" = "$facts" ] || fail "the copy has $(facts_on 3), not $facts"
host_in 3 cmp $db/rows "$dir/acknowledged"
seq "$(wc -l <"$dir/acknowledged")" | cmp - "$dir/acknowledged"
