#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# "blixard setup" on hosts with temporary IPv6 addresses, and with a resolv.conf that is a link.
# shellcheck source-path=SCRIPTDIR disable=SC2016 # the hosts expand their commands
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"
. "$(dirname "$0")/installed.sh"
PATH=$(cd "$(dirname "$0")/../.." && pwd)/build-tools/usr/bin:$PATH
hash dig || cannot "there is no dig: run scripts/deps ci"

trap hosts_down EXIT
net_up 2
for i in 1 2; do
	mkdir -p "$dir/h$i/state"
	installed_unit $i
	"$rig/systemd.sh" start "$dir/h$i" "$net$i"
	host_in $i systemd-sysusers "$data/blixard.sysusers" 2>/dev/null
	host_in $i systemd-tmpfiles --create "$data/blixard.tmpfiles"
	host_in $i sh -c 'chown blixard: /var/lib/blixard; echo "nameserver 127.0.0.2" >/run/resolv.conf'
	host_in $i ln -sf /run/resolv.conf /etc/resolv.conf
	ip netns exec "$net$i" sh -c 'cd /proc/sys/net/ipv6/conf/eth0; echo 2 >use_tempaddr; echo 0 >accept_dad'
	ip -n "$net$i" addr del "10.79.0.$i/24" dev eth0
	ip -n "$net$i" addr add "fd79::$i/64" dev eth0 nodad mngtmpaddr # as after a router advertisement
done
setup() { host_in "$1" "$BLIXARD" setup "${@:2}"; }
temporary() { ip -n "$net$1" -j addr show temporary -tentative | jq -er '.[].addr_info[].local // empty'; }
for i in 1 2; do until_true 20 temporary $i; done

echo "-- no host chooses its temporary address"
expect 0 "is a TEMPORARY address" setup 1 --address "$(temporary 1)" --dry-run
line=$(setup 1 -o json 2>/dev/null | jq -er .line)
expect 0 "as h2 at [fd79::2]:7400" host_in 2 env PATH="${BLIXARD%/*}:$PATH" bash -c "$line --dry-run"
expect 0 "[fd79::1]:7400" host_in 1 cat /var/lib/blixard/member.json

echo "-- dig gets the answers for other names"
host_in 1 systemd-run -q /usr/bin/python3 "$(realpath "$(dirname "$0")")/debian/outside_dns.py" 127.0.0.2
expect_soon 0 192.0.2.7 host_in 1 "$(command -v dig)" +short outside.example

echo "-- the target of resolv.conf appears after the path unit has started, as at a boot"
late_boot() {
	host_in 1 sh -c 'u=blixard-resolv-conf.path; systemctl stop $u; rm /run/resolv.conf; systemctl start $u'
	until_true 20 host_in 1 systemctl is-active blixard-resolv-conf.service
}
late_boot
host_in 1 sh -c 'echo "nameserver 127.0.0.2" >/run/resolv.conf'
until_true 20 host_in 1 grep -q '^nameserver 127.0.0.153 ' /etc/resolv.conf
until_true 20 host_in 1 sh -c '! systemctl is-active blixard-resolv-conf.service'
host_in 1 sh -c 'echo "nameserver 127.0.0.2" >/run/resolv.conf'
until_true 20 host_in 1 grep -q '^nameserver 127.0.0.153 ' /etc/resolv.conf

echo "-- nothing waits for it after an undo"
late_boot
setup 1 --undo >/dev/null
host_in 1 sh -c '! systemctl is-active -q blixard-resolv-conf.service' || fail "the unit still waits"
echo OK
