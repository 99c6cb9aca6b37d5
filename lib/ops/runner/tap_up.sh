#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Makes the taps. This runs as root. The user microvm writes blixard-addresses, so only the number
# of a VLAN is taken from that file.
set -euo pipefail
runner=$(dirname "$(readlink -f "$0")")/..
# The runner may be anywhere. It is run in the machine's directory, or as MACHINE/current/bin/tap-up.
addresses=blixard-addresses
[ current -ef "$runner" ] || addresses=${0%/*/*/*}/$addresses

vlan_of() {
	[ ! -e "$addresses" ] || dd if="$addresses" iflag=nofollow,nonblock bs=4096 count=1 status=none |
		sed -n "/^vlan$1=\\([1-9][0-9]\\{0,3\\}\\)\$/{s//\\1/p;q}"
}

i=-1
while read -r kind _ tap bridge; do
	i=$((i + 1))
	[ "$kind" = tap ] || continue
	vlan=$(vlan_of "$i")
	if [ -n "$vlan" ] && ! grep -qsx 1 "/sys/class/net/$bridge/bridge/vlan_filtering"; then
		echo "put $tap into VLAN $vlan: it needs a bridge with vlan_filtering" >&2
		exit 1
	fi
	ip link delete "$tap" 2>/dev/null || true
	ip tuntap add name "$tap" mode tap user microvm vnet_hdr
	[ -z "$bridge" ] || ip link set "$tap" master "$bridge"
	if [ -n "$vlan" ]; then
		bridge vlan del dev "$tap" vid 1-4094
		bridge vlan add dev "$tap" vid "$vlan" pvid untagged
	fi
	ip link set "$tap" up
done <"$runner/share/blixard/networks"
