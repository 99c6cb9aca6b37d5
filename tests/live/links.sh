#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Voters behind a long link: what is measured, a timeout that is too short for the link, and a
# member that catches up.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/rig/regions.sh"

regions_up 2 rtt=80
regions_found a1 a2 b1
regions_member a1 --election-timeout-ms 300
regions_member a2 --election-timeout-ms 300
ready a1
regions_member b1 --election-timeout-ms 300
far_pid=$pid
ready b1

trip_us() { status a1 "members[] | select(.name == \"$1\").round_trip_us"; }
is_measured() { [ "$(trip_us b1)" -ge 80000 ] && [ "$(trip_us a2)" -lt 5000 ]; }
until_true 20 is_measured
expect 0 "ROUND TRIP" on a1 cluster status

# Four round trips are more than the election timeout.
diagnosed "too long for an election timeout of 300 ms" on a1
until_true 20 grep -q "set election-timeout-ms to" "$dir/a1.log"
expect 0 "" on a1 --timeout 20s cluster demote b1
is_refused() { [[ $(on a1 cluster promote b1 2>&1) == *"too long for a voter"* ]]; }
until_true 20 is_refused

# A connection gets BBR even if it carries no entries, as before a snapshot is fetched.
if grep -qw bbr /proc/sys/net/ipv4/tcp_available_congestion_control; then
	in_host a2 ip route add "$(ip_of b1)" via "$(ip_of a254)" congctl reno
	kill -9 "$far_pid"
	wait "$far_pid" 2>/dev/null || true
	regions_member b1 --election-timeout-ms 300
	has_bbr() { [[ $(in_host a2 ss -Hti state established dst "$(ip_of b1)") == *bbr* ]]; }
	until_true 20 has_bbr
fi

# The near members commit without the far one, which then gets each entry about once.
until_true 20 same_status a1 b1 commit_index
link_cut
head -c 1000000 /dev/urandom >"$dir/large"
for i in 1 2 3 4; do
	on a1 --timeout 20s kv put "/large/$i" - <"$dir/large" >/dev/null
done
link_heal
until_true 60 same_status a1 b1 hash
read -r _ carried _ < <(link_set)
[ "$carried" -lt 6000000 ] || fail "the link has carried $carried bytes for 4 MB"
echo "ok: $carried bytes for 4 MB"
