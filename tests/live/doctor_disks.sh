#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# What the doctor says of disks that hang or are slow is true, at a leader and at a follower, and
# also at the member with the bad disk. Its advice works.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"
hash dig || cannot "there is no dig: run scripts/deps ci"
: "${SLOW_DISK_LIBRARY:?rig/slow_disk.c as a shared library}"
[ "$(id -u)" = 0 ] || cannot "file systems and hosts in namespaces need root"

state=$dir/small # lib.sh unmounts it
mkdir "$state" "$dir/h2"
ln -s "$state" "$dir/h2/state"
truncate -s 600M "$dir/disk"
mkfs.ext4 -q "$dir/disk"
mount -o loop "$dir/disk" "$state" || cannot "no loop device can be mounted"
cp "$SLOW_DISK_LIBRARY" "$dir/slow_disk.so"
for i in 1 2 3; do
	mkdir -p "$dir/h$i/units/blixard.service.d"
	printf '[Service]\nEnvironment=LD_PRELOAD=%s SLOW_DISK=%s\n' "$dir/slow_disk.so" "$dir/delay$i" \
		>"$dir/h$i/units/blixard.service.d/slow.conf"
done
hosts_up --dns 127.0.0.1:8600
trap 'fsfreeze --unfreeze "$state" 2>/dev/null || true; hosts_down' EXIT
delay() { ln -sfn "$2" "$dir/delay$1"; } # I MS

leader_is() { [ "$(host_on 1 cluster status -o json | jq -r .leader)" = "$1" ]; }
leads() { leader_is "$1" || { host_on 1 --timeout 5s cluster transfer "$1" && leader_is "$1"; }; }
runs_on() { host_on 1 svc show x -o json | jq -e "(.node == \"n2\") == $1 and .state == \"Running\""; }
# says I CHECK TEXT: a finding of that check has the text, or its remedy has.
has_finding() {
	[[ $(host_on "$1" doctor -o json | jq -r ".findings[] | select(.check == \"$2\") | .text, .remedy") == *"$3"* ]]
}
says() { soon 60 has_finding "$@" || fail "n$1 has no $2 with \"$3\": $(host_on "$1" doctor)"; }
never_says() { [[ $(host_on "$1" doctor) != *"$2"* ]] || fail "n$1 says \"$2\": $(host_on "$1" doctor)"; }
is_sound() { host_on 1 health && [[ $(host_on 2 doctor) != *@(critical|"is slow"|"quorum")* ]]; }

host_on 1 svc define x -- /bin/sleep infinity
host_on 1 --timeout 60s svc start x --node n2 --wait
while :; do
	host_on 3 --timeout 2s kv put /a 1 || true
	sleep 0.4 # between two writes
done &>/dev/null &
pids+=($!)

echo "-- the leader's file system is frozen"
until_true 60 leads n2
fsfreeze --freeze "$state"
for i in 1 2; do
	says $i disk-hangs "the disk of n2 hangs"
	says $i disk-hangs "it hands over by itself"
	says $i quorum "2 of 3 voters answer and store writes"
done
! leader_is n2 || fail "n2 still leads"
expect 0 "the disk of n2 hangs" host_on 1 cluster members
says 2 outdated "Its disk holds it back. Ask another member"
never_says 2 "unable to commit"

echo "-- its service moves, which its own replica cannot know"
until_true 90 runs_on false
never_says 1 "the service x does not"
says 2 service "it may have moved"
fsfreeze --unfreeze "$state"
until_true 60 is_sound
host_back 2
host_on 1 --timeout 60s svc migrate x --to n2 --wait

echo "-- the leader's disk is slow"
until_true 60 leads n2
delay 2 300
for i in 1 2; do says $i disk-slow "the disk of n2 is slow"; done
expect 0 "the disk of n2 is much slower" host_on 1 cluster members
never_says 1 "cannot lose another"

echo "-- a follower's disk is so slow that its lease lapses"
delay 2 4000
for i in 1 2; do says $i host-lease 'run "blixard failover n2" at another member'; done
for i in 1 2 1 2 1 2; do
	expect 1 "the disk of n2 is slow" host_on $i doctor
	never_says $i "Its services move to other nodes"
done
until_true 120 runs_on false
says 1 node "n2 is on probation"
expect 0 "on probation" host_on 1 node ls
delay 2 0
host_back 2
host_on 1 node undrain n2
never_says 1 "is on probation"
until_true 60 is_sound

echo "-- the disks of both followers hang"
until_true 60 leads n1
echo '{"services": {"db": {"wanted": "running", "on": "n1", "command": ["/bin/sleep", "infinity"]},
	"app": {"copies": 1, "on": "n1", "command": ["/bin/sleep", "infinity"], "update": {"healthy_for": "1s"}}}}' >"$dir/site.json"
host_on 1 --timeout 60s apply "$dir/site.json" --wait
# This user may not read the nodes.
host_on 1 acl set services uid:65534 '/:services/*' read,list,write,watch,svc
host_on 1 config set acl.enabled 1
chmod o+rx "$dir" "$dir/h1"
chmod o+w "$dir/h1/sock"
as_user() { setpriv --reuid=65534 --regid=65534 --clear-groups "$BLIXARD" --socket "$dir/h1/sock" "$@"; }
as_user svc start db --wait
delay 2 600000
delay 3 600000
for i in 1 2; do
	says $i no-commit "the cluster has been unable to commit writes"
	says $i outdated "This ends when the cluster commits again"
	says $i disk-hangs "the disk of n3 hangs"
done
host_on 1 doctor || true

echo "-- no wait succeeds then, because a host could not report that its service has ended"
for i in 1 2; do
	expect 6 "outdated" host_on $i --timeout 3s svc start db --wait
	expect 6 "outdated" host_on $i --timeout 3s deploy wait app
	expect 6 "outdated" host_on $i --timeout 3s apply "$dir/site.json" --wait
	expect 1 "outdated" host_on $i svc status db --consistent
	expect 3 "cannot commit writes" host_on $i deploy status app
done
expect 6 "outdated" as_user --timeout 3s svc start db --wait

echo "-- DNS keeps an exclusive service beyond the length of a lease"
has_waited() { host_on 1 cluster status -o json | jq -e ".commit_wait_ms > $(host_on 1 node show n1 -o json | jq .lease) + 2000"; }
until_true 60 has_waited
for i in 1 2 3; do
	expect 0 10.79.0.1 ip netns exec "$net$i" dig -r +short -p 8600 @127.0.0.1 db.service.blixard
done
delay 2 0
delay 3 0
until_true 60 is_sound
