#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A hung disk stops no write, not even at the leader. If the disks of a majority hang, every member
# says that nothing commits, and a lock stays held.
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/lib.sh"
: "${SLOW_DISK_LIBRARY:?rig/slow_disk.c as a shared library}"

hang() { ln -sfn 600000 "$dir/$1.delay"; }
mend() { rm "$dir/$1.delay"; }
probe() { curl -q --noproxy '*' -sS -m 20 --unix-socket "$dir/$1.http" http://member/readyz; }
probe_says() { [[ $(probe "$1") == *"$2"* ]]; }
health_is() { [ "$(on "$1" health -o json | jq -r '"\(.health) \(.quorum_margin)"')" = "$2" ]; }
is_follower() { status_is "$1" state follower; }
is_stale() { [[ $(on "$1" svc ls 2>&1) == *"the cluster cannot commit writes, as of"* ]]; }
# Leaves the first answer after the stall in $said. Until then, the member says that it is outdated.
knows_of_commits() {
	said=$(on "$1" svc ls 2>&1)
	[[ $said != *"cannot commit writes, as of"* && $said != *"no leader, as of"* ]]
}

echo "-- the check of a slow disk takes its duration"
ln -s 300 "$dir/check.delay"
expect 1 "" timeout 30 env LD_PRELOAD="$SLOW_DISK_LIBRARY" SLOW_DISK="$dir/check.delay" \
	"$BLIXARD" check perf --disk-only --data-dir /var/tmp --duration 1s

found a b c
for name in a b c; do
	LD_PRELOAD=$SLOW_DISK_LIBRARY SLOW_DISK=$dir/$name.delay member $name --http "unix:$dir/$name.http"
done
for name in a b c; do ready $name; done
until_true 20 on a cluster transfer a
"$BLIXARD" --socket "$dir/a.sock" lock held --ttl 6s -- sleep infinity 2>"$dir/lock.log" &
holder=$!
pids+=("$holder")
until_true 20 on a kv get /:locks/held

echo "-- the leader's disk hangs"
hang a
for name in a b c; do on $name kv put /$name 1; done
until_true 20 is_follower a
for name in a b c; do on $name kv put /$name 2; done
until_true 20 health_is a "Degraded 0"
expect 1 hung on b health
until_true 20 probe_says a "the disk hangs"
expect_soon 0 "ok" probe b
[[ $(on b cluster transfer a 2>&1) == *"a cannot lead while its disk is hung"* ]] || fail "a may lead again"
mend a
until_true 40 health_is a "Healthy 1"
expect 0 2 on a kv get /c --consistent

echo "-- the disks of both followers hang"
until_true 20 on a cluster transfer a
hang c
on a kv put /a 2 # c lacks the last committed write, and b has it
hang b
expect 6 "timed out" on a --timeout 1s kv put /a 3
until_true 20 probe_says a "the cluster cannot commit writes"
for name in a b c; do until_true 20 is_stale $name; done
health_is b "Degraded -1" || fail "$(on b health)"
expect 6 "cannot commit writes" on b --timeout 2s cluster wait
status_is a state leader || fail "a has stepped down"
mend c
until_true 20 on a --timeout 1s kv put /a 4
until_true 20 knows_of_commits b
# With libraft 0.22, b applies what others have committed before its own disk has it.
[[ $said == *"lags behind the leader"* || $(on b kv get /a) == [34] ]] || fail "b counts as current: $said"
mend b
until_true 40 health_is a "Healthy 1"
expect_soon 0 "ok" probe a
kill -0 "$holder" || fail "the lock was lost: $(cat "$dir/lock.log")"
kill "$holder"
