#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Host 4 is a clone of host 3, and takes its place while the original's service still runs. Then the
# original returns in the same way. The service never runs on both, although both hosts have one
# kernel, and so one boot id.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"
: "${BEAT:?the path of the beat program}"

hosts_up_quick --election-timeout-ms 300
trap 'host_kill 4 || true; hosts_down' EXIT
b() { host_on 1 --timeout 30s "$@"; }
beats_on() { [ "$(tail -n 1 "$dir/beats" | cut -d' ' -f2)" = "h$1" ]; }
takes_over() { # FROM TO
	host_in "$1" systemctl stop blixard
	host_in "$2" systemctl restart blixard
	host_ready "$2"
	[ "$2" != 3 ] || host_in 3 systemctl restart blixard # that does not end the wait
	until_true 90 beats_on "$2"
	"$(dirname "$0")/beats.py" "$dir/beats" || fail "there were two"
	grep -q "has no host lease: it has crashed, or it is a clone" "$dir/h$2.log" || fail "host $2 gave no cause"
	until_true 30 b svc status web
}
index_of() { host_on "$1" cluster status -o json | jq .applied_index; }
is_current() { [ "$(index_of 3)" = "$(index_of 1)" ]; }
is_beyond() { [ "$(index_of 3)" -gt "$1" ]; }
is_led_by_n1() { [ "$(b cluster status -o json | jq -r .leader)" = n1 ] || b cluster transfer n1; }

touch "$dir/beats"
b svc define web --on n3 --stop-timeout 1s -- "$BEAT" "$dir/beats"
b svc start web --wait
until_true 30 is_led_by_n1 # an election would outdate the clone by itself

echo "-- a clone that was refused restarts, in a cluster without writes"
ip netns add "${net}4"
ip -n "${net}sw" link add p4 up master br0 type veth peer name eth0 netns "${net}4"
ip -n "${net}4" -batch - <<-END
	link set lo up
	link set eth0 up
	addr add 10.79.0.4/24 dev eth0
END
mkdir -p "$dir/h4/state"
until_true 30 is_current
copied=$(index_of 3)
cp -a "$dir/h3/state/data" "$dir/h4/state/"
host_unit 4 --election-timeout-ms 300 --listen 10.79.0.4:7000
host_boot 4
until_true 30 grep -q "n3 runs already" "$dir/h4.log"
until_true 30 is_beyond "$copied"
takes_over 3 4

echo "-- the original returns, and restarts during its wait"
takes_over 4 3
