#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Records of a running service that are forged or removed, on three real systemds: what would leave
# a copy behind is refused. Then the service is removed and defined for another node: no two copies
# overlap, none is left that no record names, and each token is greater than those before it.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"
: "${BEAT:?the path of the beat program}"

hosts_up_quick --election-timeout-ms 300
beats=$dir/beats
touch "$beats"
for i in 1 2 3; do
	# It is stopping for so long that who does not wait for its end is caught.
	printf '[Service]\nType=notify\nExecStart=%s %s slow-stop 1500\n' "$BEAT" "$beats" \
		>"$dir/h$i/units/web.service"
done
is_down() { [ "$(host_unit_is "$1" web.service)" = inactive ]; }
runs_on() { svc_runs 3 web "$1"; }
token() { field 3 web epoch; }
# define_on NODE: it starts there, and its token is greater than the last one.
define_on() { # NODE [OPTION]
	local before=${epoch:-0}
	expect 0 "" host_on 3 svc define web --on "$1" --stop-timeout 3s
	expect 0 "Running on $1" host_on 3 --timeout 20s svc start web --wait "${@:2}"
	epoch=$(token)
	[ "$epoch" -gt "$before" ] || fail "the token was $before, and is $epoch"
	tail -n 1 "$beats" | grep -q " $epoch " || fail "it has not that token: $(tail -n 1 "$beats")"
}
# as_it_was NODE: nothing has become of what was forged.
as_it_was() {
	sleep 0.5 # the agent looks twice in that time
	runs_on "$1" || fail "web is $(field 3 web state) on $(field 3 web node)"
	[ "$(host_unit_is "$(number "$1")" web.service)" = active ] || fail "it was stopped"
	[ "$(token)" = "$epoch" ] || fail "its token is $(token) instead of $epoch"
}
stop_and_remove() { # NODE
	expect 0 "" host_on 3 --timeout 20s svc stop web --wait
	is_down "$(number "$1")" || fail "it is $(host_unit_is "$(number "$1")" web.service) on $1"
	expect 0 "" host_on 3 svc rm web
}
lines_of() { grep -c "^[0-9]* $1 " "$beats" || true; }

echo "-- the record of one that runs cannot say that it is stopped"
define_on n1
expect 7 "only members write the" host_on 3 svc cas web state=Stopped
expect 7 "only members write the" host_on 3 svc cas web node=n2
as_it_was n1
stop_and_remove n1
define_on n2

echo "-- its record is not removed, nor what is above it"
for path in /:services/web /:services; do
	expect 7 "stop it first" host_on 1 kv rm -r "$path"
done
expect 7 "stop it first" host_on 1 kv rm /:services/web
as_it_was n2

echo "-- nor after a restart of its member"
host_in 2 systemctl restart blixard.service
host_back 2
expect 7 "stop it first" host_on 1 kv rm -r /:services
until_true 20 runs_on n2
as_it_was n2

echo "-- its member down: not before it is known to have ended"
host_in 2 systemctl stop --no-block blixard.service
expect 7 "stop it first" host_on 1 kv rm /:services/web
expect 0 "" host_on 1 svc stop web
removed() { host_on 1 kv rm -r /:services; }
until_true 60 removed
is_down 2 || fail "its record is gone, and it is $(host_unit_is 2 web.service)"
define_on n1 --force # the member of n2 confirms no gate
before=$(lines_of h2)
host_in 2 systemctl start blixard.service
host_back 2
as_it_was n1
[ "$(lines_of h2)" = "$before" ] || fail "it ran on n2 again"

echo "-- stopped, removed and defined for the same node: the token grows"
stop_and_remove n1
define_on n1

echo "-- two services of one unit: the second is refused, and hears of the first"
expect 5 "belongs to service web" host_on 3 svc define other --unit web.service --on n2
expect 5 "belongs to service web" host_on 3 svc adopt other --unit web.service --node n2
expect 4 "not found" host_on 3 svc show other
as_it_was n1

stop_and_remove n1
for i in 1 2 3; do
	is_down $i || fail "it is $(host_unit_is $i web.service) on n$i"
done
"$(dirname "$0")/beats.py" "$beats" || fail "there were two, or a token went back"
echo "$(grep -c ' start$' "$beats") starts, no two at once"
