#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The doctor names the cause of an incident. Those of disks, certificates and services are in the
# tests that stage them anyway.
. "$(dirname "$0")/lib.sh"

found a b c
member a
member b
b=$pid
member c
c=$pid
for name in a b c; do settled "$name"; done

echo "-- nothing is wrong, but perhaps with this machine's disk"
is_well() { jq -en 'input | all(.findings[]; .check == "disk-slow")' <<<"$(on a doctor -o json)"; }
until_true 10 is_well
on a status

echo "-- an address at which its member does not listen"
address=$(on a cluster members -o json | jq -r '.members[] | select(.name == "c") | .address')
on a node set-address c "127.0.0.9:${address##*:}"
diagnosed "c has the address 127.0.0.9:${address##*:} in the cluster, but listens at its former" on a
on a node set-address c "$address"
until_true 10 is_well

if [ "$(id -u)" = 0 ]; then # others may not trace
	echo "-- a disk that hangs"
	disk=$(dirname "$(grep -l blixard-disk "/proc/$c/task/"*/comm)")
	strace -qq -o /dev/null -p "${disk##*/}" -e inject=pwrite64:delay_enter=60s &
	pids+=($!)
	until_true 10 grep -q "TracerPid:.$!" "$disk/status"
	on a --timeout 3s kv put /a 1 || true # it may time out if c leads
	diagnosed "the disk of c hangs" on a
	kill -9 $!

	echo "-- a slow disk"
	until_true 10 grep -q "TracerPid:.0" "$disk/status"
	strace -qq -o /dev/null -p "${disk##*/}" -e inject=pwrite64:delay_enter=110ms &
	pids+=($!)
	is_slow() {
		on a kv put /a 1
		on a status -o json | jq -e '.members[] | select(.name == "c") | .sync_p99_us > 100000'
	}
	until_true 20 is_slow
	diagnosed "the disk of c is slow" on a
	kill -9 $!
fi

echo "-- a client that floods"
until_true 10 on a kv put /flood 1
sleep 2 # a member takes its first two seconds as usual
"$BLIXARD" --socket "$dir/a.sock" bench --reads --duration 60s >/dev/null &
pids+=($!)
diagnosed "requests a second, far more than usual" on a
expect 0 "most from uid:$(id -u) at a pid $!" on a debug timeline
kill -9 $!

echo "-- a paused member"
kill -STOP "$c"
diagnosed "does not reach the voter c" on a
diagnosed "cannot lose another one" on a
expect 1 "cluster remove" on a doctor
expect 0 "unreachable" on a status

echo "-- no quorum"
kill -9 "$b" "$c"
wait "$b" "$c" 2>/dev/null || true
diagnosed "critical  a knows no leader, and reaches 1 of 3" on a
diagnosed "Connection refused" on a
on a doctor || true

echo "-- a wrong clock, and another election timeout"
LD_PRELOAD=$(faketime -m now printenv LD_PRELOAD) FAKETIME=-10 FAKETIME_DONT_FAKE_MONOTONIC=1 member b
member c --election-timeout-ms 1500
diagnosed "s behind that of a" on a
diagnosed "the election timeout of c is 1.5 s" on a

echo "-- a leader that keeps changing"
for _ in 1 2 3 4; do until_true 20 on a cluster transfer; done
diagnosed "the leader has changed" on a

echo "-- a full quota"
until_true 20 on a config set quota.keys 1
diagnosed "quota.keys is 1" on a

echo "-- a removed member that still runs"
removes_c() { on a cluster remove c || [ $? = 4 ]; } # an attempt may succeed without an answer
until_true 20 removes_c
diagnosed "c was removed from the cluster" on c
