#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# store_only.sh PROGRAM: the third voter is a program that links libblixard-store alone. The services
# of the two other hosts run on, and fail over, whoever is elected.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../hosts.sh"
program=$(realpath "$1")

# Host 3 has no socket, and is no node. The program runs until its input ends.
eval "full_$(declare -f host_unit)"
host_unit() {
	full_host_unit "$@"
	[ "$1" != 3 ] || sed -i -e /^Type=/d \
		-e "s#^ExecStart=.*#ExecStart=/bin/sh -c 'sleep infinity | $program $dir/h3/state/data'#" \
		"$dir/h3/units/blixard.service"
}
host_ready() { [ "$1" = 3 ] || until_true 30 host_is_ready "$1"; }
first_times=("${quick_times[@]}")
hosts_up --election-timeout-ms 1000

for i in 1 2; do
	host_back $i
	printf '[Service]\nExecStart=/bin/sleep infinity\n' >"$dir/h$i/units/web.service"
done
expect 0 "" host_on 1 svc define web --stop-timeout 300ms
expect 0 "" host_on 1 --timeout 30s svc start web --node n1 --wait
main_pid() { host_in 1 systemctl show -p MainPID --value web.service; }
before=$(main_pid)

echo "-- the members tell their modules"
until_true 30 eval "host_on 1 metrics n3 | grep 'member_info.*modules=\"\"'"
host_on 1 cluster status -o json | jq -e '.modules == ["migration", "service"]'

echo "-- n3 hands leadership over each time that it gets it"
terms_of_n3() { grep -c "leader is n3" "$dir/h1.log" || true; }
has_led() { [ "$(terms_of_n3)" -gt "$1" ] || { host_on 1 cluster transfer n3; false; }; }
full_leads() { host_on 1 cluster status -o json | jq -e '.leader == "n1" or .leader == "n2"'; }
for _ in 1 2 3; do
	until_true 30 has_led "$(terms_of_n3)"
	until_true 10 full_leads
done
svc_runs 1 web n1 || fail "web does not run on n1"
[ "$(main_pid)" = "$before" ] || fail "web was restarted"
expect 0 "blixard_guard_stops_total 0" host_on 1 metrics

echo "-- n1 fails, and n2 has its majority with n3"
host_kill 1
until_true 60 svc_runs 2 web n2
