#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# guard.sh RELEASE: a guard outlasts the upgrade of its host while a service runs there. With a short
# failover.time, that service keeps its long fence, and never runs twice.
# shellcheck source=tests/releases/hosts.sh
. "$(dirname "$0")/hosts.sh"

guard_of() { host_in "$1" systemctl show -P MainPID blixard-guard.service; } # I
promises() { # I MS
	host_on "$1" svc show s1 --consistent -o json |
		jq -e --argjson ms "$2" '(if .fence_epoch == .epoch then .fence_agreed else 0 end) == $ms'
}
gap_ms() { python3 "$live/beats.py" --gaps "$dir/s1.beats" | awk 'END { print $1 }'; }
never_twice() { python3 "$live/beats.py" "$dir/s1.beats" || fail "s1 ran twice"; }

# Only SIGKILL ends it, so it beats for as long as its host lets it.
for i in 1 2 3; do
	sed -i '/^ExecStart=/s/$/ slow-stop 600000/' "$dir/h$i/units/s1.service"
	host_in "$i" systemctl daemon-reload
done
expect 0 "" old_on svc define s1 --stop-timeout 3s
expect 0 "Running on n3" old_on svc start s1 --node n3 --wait
old_guard=$(guard_of 3)

echo "-- the members are upgraded, and only n3 keeps its guard: the others reboot"
for i in 1 2 3; do upgrade "$i"; done
for i in 1 2; do
	host_kill "$i"
	host_boot "$i"
	host_ready "$i"
done
await_version
failover_s=${BLX_FAILOVER_SECONDS:-6} # a busy machine stalls for longer than 3 s allow
fence_ms=$((failover_s * 1000 / 15))
hosts_set "failover.time=${failover_s}s"
hosts_lease $((failover_s * 1000 / 2))
diagnosed "n3 cannot keep the fence timeout" host_on 1
[ "$(guard_of 3)" = "$old_guard" ] || fail "n3 has another guard"
[ "$(cut -d' ' -f2-4 "$dir/s1.beats" | sort -u | wc -l)" = 1 ] || fail "s1 was restarted"
promises 1 0 >/dev/null || fail "n3 promises a time that its guard does not know"

echo "-- the old guard alone ends the service before the next owner starts"
host_in 3 systemctl kill --kill-who=main -s STOP blixard.service
until_true 60 svc_runs 1 s1 'n1|n2'
never_twice
echo "nothing ran for $(gap_ms) ms"
host_in 3 systemctl kill --kill-who=main -s CONT blixard.service
host_back 3

echo "-- the promise of a new guard holds, also for the way back to n3"
owner=$(number "$(field 3 s1 node)")
until_true 30 promises 3 "$fence_ms"
expect 0 "" host_on 3 svc set s1 --not-on "n$((3 - owner))"
net_cut "$owner"
until_true 60 svc_runs 3 s1 n3
never_twice
echo "nothing ran for $(gap_ms) ms"

echo "-- the guard of n3 has ended with its lease, and the next one is new"
until_true 30 promises 3 "$fence_ms"
