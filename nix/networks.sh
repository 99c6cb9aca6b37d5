#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# networks.sh ADDRESSES DIR MAC...: runs in the guest, and configures systemd-networkd.
#
# ADDRESSES is the host's blixard-addresses. Each MAC is that of an interface in the runner. If the
# record has a value for interface N, DIR gets the network 00-blixardN. The values are a drop-in, so
# that they also apply if the guest declares a network of that name, with a gateway for example.
set -euo pipefail
addresses=$1 dir=$2
shift 2
[ -e "$addresses" ] || exit 0

declare -A record
while IFS='=' read -r key value; do
	[ -z "$key" ] || record[$key]=$value
done <"$addresses"

i=-1
for permanent; do
	i=$((i + 1))
	address=${record[address$i]:-} mac=${record[mac$i]:-} network=$dir/00-blixard$i.network
	[ -n "$address$mac" ] || continue
	mkdir -p "$network.d"
	if [ -n "$address" ]; then dhcp=no; else dhcp=yes; fi
	printf '[Network]\nDHCP=%s\n' "$dhcp" >"$network"
	{
		printf '[Match]\nPermanentMACAddress=%s\n' "$permanent"
		[ -z "$mac" ] || printf '[Link]\nMACAddress=%s\n' "$mac"
		[ -z "$address" ] || printf '[Network]\nAddress=%s\n' "$address"
	} >"$network.d/record.conf"
done
