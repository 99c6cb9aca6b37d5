#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# services.sh RELEASE: three hosts with running services are upgraded from that release, one after
# the other. No service is restarted, and none ever runs twice. Afterwards they move, and fail over.
# shellcheck source=tests/releases/hosts.sh
. "$(dirname "$0")/hosts.sh"

for i in 1 2 3; do
	expect 0 "" old_on svc define "s$i" --stop-timeout 300ms
	expect 0 "Running on n$i" old_on svc start "s$i" --node "n$i" --wait
done

runs_on() { [ "$(field 1 "$1" state)" = Running ] && [ "$(field 1 "$1" node)" = "$2" ]; } # SERVICE NODE
# Each service has had one process and one epoch, and that process still runs.
undisturbed() {
	local i
	for i in 1 2 3; do
		until_true 20 runs_on "s$i" "n$i"
		[ "$(host_unit_is "$i" "s$i.service")" = active ] || fail "s$i is not active $*"
		[ "$(cut -d' ' -f2-4 "$dir/s$i.beats" | sort -u | wc -l)" = 1 ] || fail "s$i was restarted $*"
	done
}

old=$(version)
for i in 1 2 3; do
	echo "-- n$i is upgraded"
	version_is "$old" || fail "the cluster is at version $(version) before the upgrade of n$i"
	upgrade "$i"
	undisturbed "by the upgrade of n$i"
done
await_version
sleep 12 # nothing may happen when the leases of the old members have run out
undisturbed "after the upgrade"

echo "-- an upgraded host still refuses a second copy, hands over, and is fenced"
host_in 1 systemctl start s2.service || true
[ "$(host_unit_is 1 s2.service)" != active ] || fail "s2 runs on n1, too"
expect 0 "" host_on 1 --timeout 60s svc migrate s1 --to n2 --wait
runs_on s1 n2 || fail "s1 is $(field 1 s1 state) on $(field 1 s1 node)"
expect 0 "" host_on 1 config set health.degraded_after 2s
expect 0 "" host_on 1 config set health.failed_after 4s
host_in 3 systemctl kill --kill-who=main -s STOP blixard.service
has_moved() { runs_on s3 n1 || runs_on s3 n2; }
until_true 60 has_moved
for service in s1 s2 s3; do
	python3 "$live/beats.py" "$dir/$service.beats" || fail "$service ran twice"
done
echo "services: ok"
