#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The section gray of the benchmark gives a figure for each event, and leaves no disk behind when it is interrupted.
. "$(dirname "$0")/lib.sh"
: "${BLX_BENCH_BUILD:?the build directory}"
if [ "$(id -u)" != 0 ] || [ ! -c /dev/fuse ] || [ ! -c /dev/loop-control ]; then
	echo "skipped: it needs root, FUSE and loop devices"
	exit 77
fi
bench=("$(dirname "$0")/../../bench/run" -d "$dir/data" -o "$dir/results" -t 400 -l 2 -r 1 gray)
export BLX_BENCH_CONTESTANTS=blixard

figure() { # WHAT UNIT CONDITION
	jq -se --arg what "$1" --arg unit "$2" "any(.what == \$what and .unit == \$unit and (.median | $3))" \
		"$dir/results/figures.jsonl" >/dev/null || fail "\"$1\" is not $3: $(cat "$dir/out")"
}
has_no_disk() { ! grep -qF "$dir/data" /proc/mounts && ! losetup --list | grep -q gray.1.blixard; }
has_ended() { [ ! -e "/proc/$1" ]; }

# Sets writer to a process that waits for a frozen file system.
finds_frozen_disk() {
	local disk
	for disk in "$dir"/data/*/gray.1.blixard.?; do
		mountpoint -q "$disk" || continue
		touch "$disk/test" &
		writer=$!
		sleep 0.3 # a sound disk has answered by then
		grep -qs 'percpu_rwsem_wait\|sb_start_write' "/proc/$writer/wchan" && return
	done
	return 1
}

echo "-- each event has its figures"
"${bench[@]}" >"$dir/out" 2>"$dir/bench.log" || fail "bench/run failed"
figure "blixard: no write while the leader's disk hangs for 8 s" ms '. > 0 and . < 8000'
figure "a sync by fdatasync(), slow" ms '. >= 200'
figure "blixard: slow follower, puts" "% of the usual rate" '. > 0'
figure "blixard: slow follower, peak memory of that member" MB '. > 1'
figure "blixard: slow leader, puts" "% of the usual rate" '. > 0'
figure "blixard: silent follower, clients connected to it" "of 12" '. > 0'
figure "blixard: silent follower, locks lost" "of 12" '. == 0'
figure "blixard: silent leader, locks lost" "of 12" '. == 0'
figure "blixard: 2 s of full load, puts" "per s" '. > 0'
until_true 10 has_no_disk
[ -z "$(ls "$dir/data")" ] || fail "it left $(ls "$dir/data")"

for signal in TERM KILL; do
	echo "-- SIG$signal to the bench and its members thaws and removes the disks"
	BLX_BENCH_EVENTS=hang setsid "${bench[@]}" >"$dir/out" 2>"$dir/bench.log" &
	group=$!
	pids+=("$group")
	until_true 120 finds_frozen_disk
	kill "-$signal" -- "-$group"
	until_true 30 has_ended "$writer"
	until_true 30 has_no_disk
	! wait "$group" || fail "the bench has ended well"
done
