#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The doctor names the cause of an incident on hosts with a real systemd.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"

hosts_up
for i in 1 2 3; do
	printf '[Service]\nExecStart=/bin/sleep infinity\n' |
		tee "$dir/h$i/units/"{web,slow}.service >/dev/null
	until_true 20 host_on 1 node set "n$i" cpu=1000
done
is_well() { jq -en 'input | all(.findings[]; .check == "disk-slow")' <<<"$(host_on 1 doctor -o json)"; }
well() { soon 20 is_well || fail "$(host_on 1 doctor)"; }
reload() { host_in "$1" systemctl daemon-reload; }

echo "-- a migration whose target does not get ready"
printf '%s\n' 'ExecStartPre=/bin/sh -c "[ %H != h3 ] || sleep infinity"' TimeoutStartSec=5min |
	tee -a "$dir"/h?/units/slow.service >/dev/null
host_on 1 svc define web --cpu 800 --on n2
host_on 1 svc define slow
host_on 1 --timeout 20s svc start web --wait
host_on 1 --timeout 20s svc start slow --node n1 --wait
well
host_on 1 svc migrate slow --to n3
# It rolls back after a minute, which the steps below may take. So it is examined beside them.
{
	sleep 20 # the doctor reports no younger state
	diagnosed "of slow from n1 to n3" host_on 1
} &
examiner=$!
pids+=("$examiner")

echo "-- a drop-in that is gone comes back; one that cannot, and the remedy"
drop_ins=$dir/h2/units/web.service.d
rm "$drop_ins/zz-blixard.conf"
until_true 20 test -e "$drop_ins/zz-blixard.conf"
# The member also reloads systemd, which must not notice the next change.
is_reloaded() { [ "$(host_in 2 systemctl show -P NeedDaemonReload web.service)" = no ]; }
until_true 20 is_reloaded
mount_point=/etc/systemd/system/web.service.d
host_in 2 mount -t tmpfs -o ro none "$mount_point" # so that the member cannot write it again
diagnosed "a file of web.service on n2 has changed or is gone" host_on 1
reload 2
diagnosed "the drop-in of web.service on n2 is missing or changed" host_on 1
host_in 2 umount "$mount_point"
host_in 2 systemctl restart blixard
is_gated() { [[ $(host_on 1 doctor) != *web.service* ]] && host_is_ready 2; }
until_true 20 is_gated

echo "-- a later drop-in that undoes the gate, or the time to stop"
printf '[Service]\nExecCondition=\n' >"$drop_ins/zzz.conf"
reload 2
diagnosed "the drop-in of web.service on n2 is missing or changed" host_on 1
diagnosed "the files of web.service differ between n1 and n2" host_on 1
printf '[Service]\nTimeoutStopSec=infinity\n' >"$drop_ins/zzz.conf"
reload 2
diagnosed "web.service on n2 may take longer to stop than the 5 s" host_on 1

echo "-- two services want the last processor"
for name in db cache; do
	host_on 1 svc define $name --cpu 800 --on n1 -- /bin/sleep infinity
	host_on 1 svc start $name
done
diagnosed "has 200 of cpu left, 800 needed" host_on 1

echo "-- a masked unit, and one that crashes in a loop"
ln -s /dev/null "$dir/h1/units/masked.service"
host_on 1 svc define masked --on n1
host_on 1 svc start masked
host_on 1 svc define crash -- /bin/sh -c 'exit 7'
host_on 1 svc start crash
diagnosed "is masked" host_on 1
diagnosed "exit status 7" host_on 1

echo "-- the migration"
wait "$examiner"

echo "-- a learner behind a link that is too slow"
until_true 20 host_on 1 cluster transfer n1
until_true 20 host_on 1 cluster demote n2
tc -n "${net}sw" qdisc add dev p2 root tbf rate 400kbit burst 16k latency 200ms
is_behind() {
	host_on 1 bench --writers 4 --size 10000 --duration 2s
	is_diagnosed "entries behind the leader" host_on 1
}
until_true 60 is_behind
# The queue drops what does not fit, so the doctor may find the link slow or lossy.
diagnosed "n2 runs, but does not answer n1 " host_on 1
tc -n "${net}sw" qdisc del dev p2 root

echo "-- a cut in one direction"
ip -n "${net}3" neigh replace 10.79.0.1 lladdr 02:00:00:00:00:99 dev eth0 nud permanent
diagnosed "n1 does not reach the voter n3, but n2 does" host_on 1
expect 1 "but n2 does" host_on 1 doctor # also just after another survey
