#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Two clusters of one real systemd each, whose nodes have the same name. An exclusive service runs
# in the first, then in the second, then in the first again. What it writes down shows that there
# were never two, and that its token has only grown.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"
: "${BEAT:?the path of the beat program}"

trap hosts_down EXIT
[ "$(id -u)" = 0 ] || cannot "hosts in namespaces need root"
net_up 2 || cannot "no network namespaces can be made"
beats=$dir/beats
touch "$beats"
for i in 1 2; do
	mkdir -p "$dir/h$i/state"
	"$BLIXARD" cluster init --data-dir "$dir/h$i/state/data" --name n1 "n1=10.79.0.$i:7000" >/dev/null
	host_unit $i --election-timeout-ms 200 --zone "r$i/a"
	printf '[Service]\nType=notify\nExecStart=%s %s slow-stop 500\n' "$BEAT" "$beats" \
		>"$dir/h$i/units/web.service"
	printf '[Service]\nExecStart=/bin/sleep infinity\n' |
		tee "$dir/h$i/units/side.service" >"$dir/h$i/units/far.service"
	host_boot $i || cannot "host $i does not boot"
done
for i in 1 2; do host_ready $i; done

unit_is() { [ "$(host_unit_is "$1" "$2.service")" = "$3" ]; } # HOST SERVICE STATE
runs_in() { unit_is "$1" "$2" active && host_on "$1" svc status "$2"; }
is_streaming() { host_on "$1" region status -o json | jq -e '.state == "streaming"'; }
follow() { # HOST SOURCE
	until_true 10 host_on "$1" region follow "unix:$dir/h$2/sock"
	until_true 10 is_streaming "$1"
}
is_gated() { [[ $(host_in "$1" systemctl cat web.service) == *ExecCondition* ]]; }
refuses() { # HOST
	local before
	before=$(grep -c " h$1 .* start" "$beats" || true)
	until_true 10 is_gated "$1"
	host_in "$1" systemctl start web.service 2>/dev/null || true
	# The agent stops a unit that it sees in its gate, so the unit's state proves nothing.
	[ "$(grep -c " h$1 .* start" "$beats")" = "$before" ] || fail "the gate of host $1 is open"
}
# The longest lease would take over a minute, and that of the old host over 25 s.
switch() { # FROM TO
	local from
	from=$(now_ms)
	expect 0 "" host_on "$2" --timeout 10s region promote
	until_true 12 runs_in "$2" web
	echo "it runs in cluster $2 after $(($(now_ms) - from)) ms"
	until_true 10 runs_in "$2" side
	# A promotion does not wait for shared services to stop.
	soon 5 unit_is "$1" side inactive || fail "the shared service still runs on host $1"
}

echo "-- it runs in the primary, and the follower's gate is closed"
expect 0 "" host_on 1 svc define web --stop-timeout 2s
expect 0 "" host_on 1 svc define side --shared
expect 0 "" host_on 1 svc define far --label region=r2
for name in web side far; do expect 0 "" host_on 1 svc start $name; done
follow 2 1
until_true 15 runs_in 1 web
until_true 10 runs_in 1 side
refuses 2
expect 1 "is a follower and runs nothing" host_on 2 svc status web
expect 0 "is a follower and runs nothing" host_on 2 svc ls
expect 0 '"primary":false' host_on 2 ls -o json
if host_on 2 svc owner web --is n1 2>/dev/null; then fail "the follower's n1 claims the service"; fi
unit_is 2 side inactive || fail "the follower runs the shared service"
unit_is 1 far inactive || fail "it runs in the wrong region"

echo "-- switched over"
switch 1 2
until_true 10 runs_in 2 far
refuses 1
expect 1 "is demoted" host_on 1 svc status web

echo "-- and back"
follow 1 2
switch 2 1
unit_is 2 far inactive || fail "it still runs in the other region"
refuses 2

"$(dirname "$0")/beats.py" "$beats" || fail "there were two"
order=$(awk '$5 == "start" { printf "%s ", $2 }' "$beats")
[ "$order" = "h1 h2 h1 " ] || fail "it was started on: $order"
echo "no two at once"
