#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Process 1 of the guest of guest.sh. It plays member and systemd for a guard and one unit, which
# ignores SIGTERM and has a stop timeout of 2 s. $story is from the kernel's command line.
mount -t devtmpfs dev /dev
mount -t proc proc /proc
mount -t sysfs sysfs /sys
exec </dev/ttyS0 >/dev/ttyS0 2>&1
export BLIXARD_WATCHDOG=/dev/watchdog BLIXARD_WATCHDOG_SEC=2
list=/run/blixard/fence/system
mkdir -p $list
ln -s 2000 $list/app.service

# As systemd mounts them.
cgroups_v2() {
	mount -t cgroup2 none /sys/fs/cgroup
	slice=/sys/fs/cgroup/system.slice
}
cgroups_v1() {
	mount -t tmpfs none /sys/fs/cgroup
	mkdir /sys/fs/cgroup/systemd /sys/fs/cgroup/freezer
	mount -t cgroup -o none,name=systemd none /sys/fs/cgroup/systemd
	mount -t cgroup -o freezer none /sys/fs/cgroup/freezer
	slice=/sys/fs/cgroup/systemd/system.slice
}

now_ms() { awk '{ printf "%d", $1 * 1000 }' /proc/uptime; }
say() { echo "guest: $*"; }
hold() { # SECONDS; the guest has not been suspended so far
	until_ms=$(($(now_ms) + $1 * 1000))
	printf 'until %s000000\nclock %s000000 0 0 0 1\n1 - app.service\n' $until_ms $until_ms >/run/new
	mv /run/new /run/blixard/hold
}
run_in() { # UNIT COMMAND...; for the background
	mkdir -p "$slice/$1.service"
	echo 0 >"$slice/$1.service/cgroup.procs"
	shift
	exec "$@"
}
runs() { grep -q . "$slice/$1.service/cgroup.procs"; }
await() { until "$@" >/dev/null; do usleep 20000; done; }
has_ended() { ! runs "$1"; }
begin() {
	hold 600
	run_in blixard-guard blixard guard &
	await pidof blixard-killer
	# shellcheck disable=SC2016 # for the inner shell
	run_in app sh -c 'trap "" TERM; mkdir "$0/below"; echo 0 >"$0/below/cgroup.procs"
		/bin/sleep 600 & /bin/sleep 600 & echo 0 >"$0/cgroup.procs"; wait' "$slice/app.service" &
	await grep -q . "$slice/app.service/below/cgroup.procs" 2>/dev/null
	await runs app
}
end() {
	await has_ended app
	say "$1: dead $(($(now_ms) - until_ms)) ms after the lease"
	await rmdir "$slice/app.service/below" "$slice/app.service" 2>/dev/null
	await has_ended blixard-guard
}
# The last line before the reset tells its time.
count_from() { while :; do say "alive $(($(now_ms) - $1))" && usleep 100000; done; }
refused() {
	hold 600
	(run_in blixard-guard env "$@" blixard guard)
	say "exit $?"
}

orderly() {
	cgroups_v2
	refused
	insmod /softdog.ko nowayout=1
	refused
	rmmod softdog
	insmod /softdog.ko
	refused BLIXARD_WATCHDOG_SEC=soon
	refused BLIXARD_WATCHDOG=/dev/null
	ln -s 300 $list/quick.service
	begin
	sleep 5 # longer than the watchdog's timeout
	say "guarded: $(cat /sys/class/watchdog/watchdog0/state)"
	hold 1
	end expiry
	sleep 5 # longer than the watchdog's timeout
	say "afterwards: $(cat /sys/class/watchdog/watchdog0/state)"
}

dead_guard() {
	cgroups_v2
	insmod /softdog.ko
	begin
	echo 1 >"$slice/blixard-guard.service/cgroup.kill"
	count_from "$(now_ms)"
}

# SIGKILL does not end a process in the freezer of cgroup v1, as if it hung in the kernel.
stuck_unit() {
	cgroups_v1
	insmod /softdog.ko
	begin
	hold 1
	end "cgroup v1"
	begin
	mkdir /sys/fs/cgroup/freezer/stuck
	cat "$slice/app.service/cgroup.procs" >/sys/fs/cgroup/freezer/stuck/cgroup.procs
	echo FROZEN >/sys/fs/cgroup/freezer/stuck/freezer.state
	hold 1
	count_from "$until_ms"
}

suspension() {
	unset BLIXARD_WATCHDOG
	cgroups_v2
	begin
	hold 5
	blixard gate app.service
	say "gate before: exit $?"
	echo +12 >/sys/class/rtc/rtc0/wakealarm
	echo mem >/sys/power/state
	resumed_ms=$(now_ms)
	await has_ended app
	say "dead $(($(now_ms) - resumed_ms)) ms after the suspension"
	blixard gate app.service
	say "gate after: exit $?"
}

insmod /watchdog.ko
"${story:?}"
say "the end"
poweroff -f
