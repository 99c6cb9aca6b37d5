#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Services that stay, and maintenance, on hosts whose members are not root. BLX_ALONE_S=60 keeps the
# quorum away for a minute.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"
. "$(dirname "$0")/installed.sh"

printf 'unit *.service\ncommand /bin/sleep\n' >"$dir/units.list"
host_unit() {
	installed_unit "$1"
	printf '[Service]\nExecStart=/bin/sleep infinity\n' >"$dir/h$1/units/db.service"
}
host_boot() { installed_boot "$1" election-timeout-ms=300; }
# shellcheck disable=SC2119 # the installed unit has the arguments
hosts_up_quick

b() { host_on 2 --timeout 30s "$@"; }
is() { [ "$(field 2 "$1" "$2")" = "$3" ]; } # SERVICE FIELD VALUE
main_pid() { host_in 1 systemctl show -P MainPID "$1.service"; }
has_pid() { [ "$(main_pid "$1")" = "$2" ]; }
has_new_pid() { ! has_pid "$1" "$2" && ! has_pid "$1" 0; }
declare -A first
all_run() {
	local name
	for name in "$@"; do
		has_pid "$name" "${first[$name]}" || fail "$name had pid ${first[$name]}, and has $(main_pid "$name")"
	done
}
run_for() { # SECONDS SERVICE...
	local until=$(($(now_ms) + $1 * 1000))
	while [ "$(now_ms)" -lt "$until" ]; do
		all_run "${@:2}"
		sleep 0.5 # nothing may happen
	done
}

echo "-- running services begin to stay without a restart"
expect 2 "failover" b svc define db --without-quorum never
expect 2 "cannot stay" b svc define db --shared --without-quorum stay
b svc define db --stop-timeout 300ms
for name in cmd web held; do b svc define "$name" --stop-timeout 300ms -- /bin/sleep infinity; done
b svc define born --stop-timeout 300ms --without-quorum stay -- /bin/sleep infinity
for name in db cmd web held born; do
	b svc start "$name" --node n1 --wait
	first[$name]=$(main_pid "$name")
done
for name in db cmd; do b svc set "$name" --without-quorum stay; done
b svc maintenance held on
is held waiver InEffect || fail "$(b svc show held)"
for name in db cmd born; do until_true 20 is "$name" waiver InEffect; done
all_run db cmd web held born
expect 0 "without_quorum" b dump
diagnosed "the service held is in maintenance" b
! is_diagnosed "drop-in" b || fail "$(b doctor)"
expect 5 "n1 is Healthy" b node confirm-off n1

echo "-- without a quorum they run on, also when the member and blixard-agentd restart"
net_cut 1
net_cut 3
until_true 20 has_pid web 0
all_run db cmd held born
host_in 1 systemctl kill -s KILL born.service
until_true 20 has_new_pid born "${first[born]}"
first[born]=$(main_pid born)
member_pid=$(main_pid blixard)
host_in 1 systemctl restart --no-block blixard-agentd.service blixard.service
until_true 20 has_new_pid blixard "$member_pid"
run_for "${BLX_ALONE_S:-6}" db cmd held born

echo "-- the majority moves the other service, and the doctor says what the rest waits for"
net_mend 3
until_true 60 svc_runs 2 web 'n2|n3'
diagnosed "the service db waits for n1" b
diagnosed "blixard node confirm-off" b
expect 1 "its silent host" b svc status db
[ "$(b svc status db -o json | jq .ready)" = false ] || fail "db is ready on a silent host"
waits_for() { [ "$(b svc status "$1" -o json | jq -r .wait.for)" = "$2" ]; }
until_true 20 waits_for db Confirmation
until_true 20 waits_for held Maintenance
expect 0 n1 b svc endpoints db # it may well run there
for name in db cmd; do b svc set "$name" --without-quorum failover; done
all_run db cmd held born
is db owner n1 || fail "$(b svc show db)"

echo "-- a host that returns binds them to its lease again, without a restart"
net_mend 1
for name in db cmd; do until_true 60 is "$name" waiver None; done
all_run db cmd held born
for name in db cmd; do
	expect 0 blixard-guard.service host_in 1 systemctl show -P BindsTo "$name.service"
done

echo "-- in maintenance nothing restarts a service"
host_in 1 systemctl stop held.service
until_true 20 is held state Failed
run_for 2 db
has_pid held 0 || fail "held was started"
b svc maintenance held off
until_true 20 is held state Running

echo "-- a service that stays moves when its host is confirmed to be off"
net_cut 1
for name in db cmd; do until_true 20 has_pid "$name" 0; done
until_true 30 svc_runs 2 db 'n2|n3'
all_run born
host_kill 1
is born owner n1 || fail "$(b svc show born)"
b node confirm-off n1
until_true 20 svc_runs 2 born 'n2|n3'
