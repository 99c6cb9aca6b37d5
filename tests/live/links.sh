#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Voters behind a long link: what is measured, a timeout that is too short for the link, and a
# member that catches up.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/rig/regions.sh"

regions_up 2 rtt=80
regions_found a1 a2 b1
members=()
for name in a1 a2 b1; do
	[ "$name" != b1 ] || ready a1 # so that a near member leads
	regions_member "$name" --election-timeout-ms 300
	members+=("$pid")
done
ready b1

trip_us() { status a1 "members[] | select(.name == \"$1\").round_trip_us"; }
is_measured() { [ "$(trip_us b1)" -ge 80000 ] && [ "$(trip_us a2)" -lt 5000 ]; }
until_true 20 is_measured
expect 0 "ROUND TRIP" on a1 cluster status

# Four round trips are more than the election timeout.
diagnosed "too long for an election timeout of 300 ms" on a1
until_true 20 grep -q "set election-timeout-ms to" "$dir/a1.log"
# So short a timeout also causes elections, which leave the outcome of a demotion unknown.
demotes() { on a1 cluster demote b1 || [ $? = 2 ]; }
until_true 30 demotes
is_refused() { [[ $(on a1 cluster promote b1 2>&1) == *"too long for a voter"* ]]; }
until_true 20 is_refused

# The rest needs no short timeout.
kill -9 "${members[@]}"
wait "${members[@]}" 2>/dev/null || true
offers_bbr() { grep -qw bbr /proc/sys/net/ipv4/tcp_available_congestion_control; }
! offers_bbr || in_host a2 ip route add "$(ip_of b1)" via "$(ip_of a254)" congctl reno
for name in a1 a2 b1; do regions_member "$name"; done
for name in a1 a2 b1; do ready "$name"; done

# A connection gets BBR even if it carries no entries, as before a snapshot is fetched.
if offers_bbr; then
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
