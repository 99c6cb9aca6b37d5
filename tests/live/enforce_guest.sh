#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The story in the guest of enforce.sh. With an argument, it is the program of a service.
set -eu
case ${1:-} in
spin) while :; do :; done ;;
eat)
	dd if=/dev/zero of=/dev/null bs=48M count=1
	touch "/run/$(basename "$(cat /proc/self/cgroup)").has-eaten"
	exec sleep 600 # until it is stopped
	;;
esac

svc() { blixard --socket /run/sock --timeout 60s svc "$@"; }
await() { # COMMAND...
	for _ in $(seq 40); do
		! "$@" >/dev/null 2>&1 || return 0
		sleep 0.5 # between two polls
	done
	echo "guest: not so: $*"
	svc ls
	exit 1
}
now_ms() { awk '{ printf "%d", $1 * 1000 }' /proc/uptime; }
used_ms() { awk '$1 == "usage_usec" { printf "%d", $2 / 1000 }' "/sys/fs/cgroup/system.slice/$1.service/cpu.stat"; }
says() { svc status "$1" 2>&1 | grep -F "$2"; }

expect_share() { # SERVICE LEAST MOST, in percent of a CPU
	svc start "$1" --wait >/dev/null
	began=$(now_ms) used=$(used_ms "$1")
	sleep 3 # the time that is measured
	share=$((100 * ($(used_ms "$1") - used) / ($(now_ms) - began)))
	echo "guest: $1 takes $share % of a CPU"
	[ "$share" -ge "$2" ] && [ "$share" -le "$3" ] || exit 1
	svc stop "$1" --wait >/dev/null
}
expect_killed() { # SERVICE
	svc start "$1" >/dev/null
	await says "$1" oom-kill
	[ ! -e "/run/$1.service.has-eaten" ]
	echo "guest: $1 is killed for its memory"
	svc stop "$1" >/dev/null
}

await blixard --socket /run/sock node show n1
await svc define free-spin --shared --cpu 200m -- /story spin
svc define command-spin --shared --cpu 200m --enforce cpu -- /story spin
svc define unit-spin --shared --cpu 200m --enforce cpu
expect_share free-spin 30 101
expect_share command-spin 5 24
expect_share unit-spin 5 24

svc define free-eat --shared --memory 32M -- /story eat
svc define command-eat --shared --memory 32M --enforce memory -- /story eat
svc define unit-eat --shared --memory 32M --enforce memory
svc start free-eat
await test -e /run/free-eat.service.has-eaten
expect_killed command-eat
expect_killed unit-eat
echo "guest: all is enforced"
