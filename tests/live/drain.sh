#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A host is emptied on real systemds: in the order that is told, with a deadline, among them what is
# slow to stop, what may run twice, and what has nowhere to go; and it takes services again.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"
: "${BEAT:?the path of the beat program}"

# shellcheck disable=SC2119 # the default settings
hosts_up
touch "$dir"/beats.{high,low,slow,stuck}
for i in 1 2 3; do
	for name in high low stuck; do
		printf '[Service]\nType=notify\nExecStart=%s %s\n' "$BEAT" "$dir/beats.$name" \
			>"$dir/h$i/units/$name.service"
	done
	printf '[Service]\nType=notify\nExecStart=%s %s slow-stop 8000\n' "$BEAT" "$dir/beats.slow" \
		>"$dir/h$i/units/slow.service"
	printf '[Service]\nExecStart=/bin/sleep infinity\n' >"$dir/h$i/units/many.service"
done

host_on 2 config set drain.parallel 1 >/dev/null
host_on 2 svc define high --priority 9 --stop-timeout 300ms
host_on 2 svc define low --priority 1 --stop-timeout 300ms
host_on 2 svc define slow --priority 5 --stop-timeout 60s
host_on 2 svc define many --shared --stop-timeout 300ms
host_on 2 svc define stuck --on n1 --stop-timeout 300ms
for name in high low slow many stuck; do
	expect 0 "" host_on 2 --timeout 20s svc start $name --node n1 --wait
done

echo "-- drained with a deadline of 5 s: what is slow to stop goes on stopping, what fits nowhere stops"
from=$(now_ms)
expect 6 "slow (Migrating)" host_on 2 --timeout 7s node drain n1 --deadline 5s --wait
for name in high low slow many; do until_true 30 svc_runs 2 $name 'n[23]'; done
echo "all that could is elsewhere after $(($(now_ms) - from)) ms"
for name in high low slow many stuck; do
	[ "$(host_unit_is 1 $name.service)" != active ] || fail "$name runs on n1 still"
done
expect 1 "No suitable nodes" host_on 2 svc status stuck
diagnosed "the service stuck does not run" host_on 2
expect 0 "" host_on 2 --timeout 20s node drain n1 --wait

echo "-- in the order of their priorities"
has_ended() { host_on 2 migrate history -o json | jq -e '[.[].service] | index("slow")'; }
until_true 10 has_ended
order=$(host_on 2 migrate history -o json | jq -r '[to_entries | sort_by(.value.started_at)[] | .value.service] | join(" ")')
echo "$order"
case "$order" in
high*slow*low* | high*slow*) ;;
*) fail "high, slow and low left in the order $order" ;;
esac

echo "-- taken back"
expect 0 "" host_on 2 node undrain n1
until_true 20 svc_runs 2 stuck n1

echo "-- a host leaves: its services go first, or it stays"
expect 6 "stuck" host_on 1 --timeout 20s cluster leave --deadline 3s
expect 6 "n1 is still a member" host_on 1 --timeout 20s cluster leave --deadline 1s
expect 0 "" host_on 2 node undrain n1
expect 0 "" host_on 2 --timeout 20s svc migrate high --to n3 --wait
from=$(now_ms)
expect 0 "done" host_on 3 --timeout 20s cluster leave --deadline 20s
# Nothing waited for the lease of n3: high is elsewhere by now.
svc_runs 2 high 'n[12]' || fail "high is $(field 2 high state) on $(field 2 high node)"
[ "$(host_unit_is 3 high.service)" != active ] || fail "high runs on n3 still"
echo "n3 has left after $(($(now_ms) - from)) ms"
is_no_node() { host_on 2 node ls -o json | jq -e 'has("n3") | not'; }
until_true 10 is_no_node

"$(dirname "$0")/beats.py" "$dir"/beats.* || fail "there were two"
echo "no two at once"
