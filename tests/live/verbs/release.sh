#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A unit goes from the hosts to the cluster, and back.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/live/hosts.sh
. "$(dirname "$0")/../hosts.sh"

# shellcheck disable=SC2119 # the default settings
hosts_up
b() { host_on 1 --timeout 60s "$@"; }
for i in 1 2 3; do
	printf '[Service]\nExecStart=/bin/sleep infinity\n' >"$dir/h$i/units/u.service"
done
is_gated() { host_in "$1" systemctl cat u.service 2>/dev/null | grep zz-blixard.conf >/dev/null; }
# I STATE: the state of the unit after a start by hand.
starts_to() {
	host_in "$1" systemctl start u.service 2>/dev/null || true
	[ "$(host_unit_is "$1" u.service)" = "$2" ] || fail "u.service on n$1 is not $2: $(host_in "$1" systemctl status u.service)"
}
# I: a start by hand does not get past the gate.
is_refused() {
	local show=(host_in "$1" systemctl show u.service -P) before after
	before=$("${show[@]}" ExecMainStartTimestampMonotonic)
	host_in "$1" systemctl start u.service 2>/dev/null || true
	after=$("${show[@]}" ExecMainStartTimestampMonotonic)
	[ "$after" = 0 ] || [ "$after" = "$before" ] || fail "u.service has run on n$1"
	[ "$(host_unit_is "$1" u.service)" = inactive ] || fail "u.service is not inactive on n$1"
}
run_once() {
	expect 0 "" b svc define web --unit u.service
	expect 0 "" b svc start web --node n1 --wait
	for i in 1 2 3; do until_true 20 is_gated "$i"; done
	b svc stop web --wait 2>"$dir/said"
	[[ $(tail -n 1 "$dir/said") == "web: Stopped"* ]] || fail "the last line: $(cat "$dir/said")"
	[ -z "$(uniq -d "$dir/said")" ] || fail "lines repeat: $(cat "$dir/said")"
}
until_true 20 b kv get /:config/version

echo "-- the unit of a service is not released"
run_once
expect 5 "the service web exists" b svc release u.service
expect 5 "the service web exists" b svc release web
is_refused 2

echo "-- rm leaves the gates, and says how to remove them"
expect 0 yes b svc can-run web --node n2
expect 0 "blixard svc release u.service" b svc rm web
is_refused 2

echo "-- one node releases it, and then leaves it alone"
expect 4 "there is no node n9" b svc release u --node n9
prints svc-release b svc release u --node n2 -o json
starts_to 2 active
is_refused 3
host_in 2 systemctl restart blixard
host_ready 2
expect 0 "released u.service on n2" b svc release u --node n2

echo "-- a silent node is named, and the others release it"
n1_leads() { b cluster status -o json | jq -e '.leader == "n1"' || b cluster transfer n1; }
until_true 30 n1_leads
net_cut 3
# n1 gets a third of the time, in which it syncs files and may reload systemd.
expect 6 "not released on n3" host_on 1 --timeout 12s svc release u.service
! is_gated 1 || fail "n1 has kept its gate"
expect 0 "" b svc release u --node n1
is_gated 3 || fail "n3 has lost its gate"
[ "$(host_unit_is 2 u.service)" = active ] || fail "n2 has stopped the released unit"
net_mend 3
expect 0 "released u.service on n1, n2, n3" b svc release u.service
for i in 1 2 3; do
	starts_to "$i" active
	host_in "$i" systemctl stop u.service
done

echo "-- a service that is defined during a release has all its gates"
run_once
expect 0 "" b svc rm web
b svc release u.service &
racer=$!
expect 0 "" b svc define web --unit u.service
expect 0 "" b svc start web --node n1 --wait
status=0
wait "$racer" || status=$?
[ "$status" = 0 ] || [ "$status" = 5 ] || fail "the release has ended with $status"
for i in 2 3; do
	until_true 20 is_gated "$i"
	is_refused "$i"
done

echo "-- no host gates a unit of its own, so its release is not advised"
expect 0 "" b svc define dbus
expect 2 "dbus is removed, and dbus.service needs no release" b svc rm dbus --release

echo "-- rm --release does both"
expect 0 "" b svc stop web --wait
expect 0 "released u.service on n1, n2, n3" b svc rm web --release
for i in 1 2 3; do starts_to "$i" active; done
