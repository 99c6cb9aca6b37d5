#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# bench/peers/harmless lets a peer start only where nothing can reset the machine. /dev and /proc/sys
# are empty file systems of this test, and the "devices" are plain files.
# shellcheck source-path=SCRIPTDIR disable=SC2016 # the inner shell expands it
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"
harmless=$(realpath "$(dirname "$0")/../../bench/peers/harmless")
[ "$(id -u)" = 0 ] || cannot "namespaces need root"

after() { # SCRIPT [BOUNDING_SET]
	unshare --mount --pid --fork --mount-proc sh -ec '
		for path in /dev /proc/sys; do mount -t tmpfs tmpfs $path; done
		touch /dev/empty
		[ ! -e /proc/sysrq-trigger ] || mount --bind -o ro /dev/empty /proc/sysrq-trigger
		'"$1; exec setpriv --bounding-set=${2:--sys_boot} $harmless"
}
expect 0 '' after true

# Nomad may start only in a network namespace that leads nowhere. These have only a loopback device.
routed() { unshare --net sh -ec "ip link set lo up; $1; exec ${harmless%/*}/isolated"; } # SCRIPT
expect 0 '' routed 'ip address add 10.79.0.1/24 dev lo'
expect 1 'the route "default' routed 'ip route add default dev lo'
expect 1 'the route "default' routed 'ip route add default dev lo table 7'
expect 1 'the route "192.0.2.0/24' routed 'ip route add 192.0.2.0/24 dev lo'

expect 1 '/dev/watchdog0 exists' after 'touch /dev/watchdog0'
expect 1 '/proc/sys/kernel/sysrq is writable' after 'mkdir /proc/sys/kernel; touch /proc/sys/kernel/sysrq'
if [[ $(setpriv --dump) == *sys_boot* ]]; then
	expect 1 CAP_SYS_BOOT after true -mknod
fi
if [ "$(readlink /proc/self/ns/pid)" = 'pid:[4026531836]' ]; then
	expect 1 'PID namespace of the machine' setpriv --bounding-set=-sys_boot "$harmless"
fi
