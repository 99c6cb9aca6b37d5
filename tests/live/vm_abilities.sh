#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Runners shaped like those of microvm.nix: the cluster claims nothing that they do not do.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/live/vm_hosts.sh
. "$(dirname "$0")/vm_hosts.sh"

mac=02:00:00:00:00:0a
hosts_up
microvm_kvm 1
runner=$("$rig/../../helper/mock_runners.py" "$dir/store" web firecracker --mac $mac)
hypervisor=$runner-parts/bin/firecracker
expect 0 "" host_in 1 "$BLIXARD" vm import-runner "$runner"
expect 0 "" host_on 1 pool set lan ip 10.80.0.10/24 10.80.0.20
expect 0 "" host_on 1 pool set macs mac 02:00:00:00:01:01 02:00:00:00:01:ff

echo "-- a value that cannot reach the guest is refused"
for value in address-pool=lan address=10.80.0.5/24 mac-pool=macs mac=02:00:00:00:00:0b vlan=7; do
	expect 2 "has no effect with this runner" vm import web --interface $value
done
expect 2 "microvm.vsock.cid" vm import web --vsock-cid 9
expect 4 "" vm show web
expect 0 "" vm import web --interface mac=$mac

echo "-- a definition that has such values works, and its status does not show them"
expect 0 "" vm define web --interface address-pool=lan,mac-pool=macs,vlan=7 --stop-timeout 2s
expect 0 "has no effect with this runner" vm import web
expect 0 "Running on n1" vm start web --node n1 --wait
expect 0 "10.80.0.10/24" vm show web
expect 0 "networks.0.vlan" vm status web
shown=$(vm status web -o json | jq -c '[(.networks[0] | .address, .mac, .vlan), (.ignored | length)]')
[ "$shown" = "[\"\",\"$mac\",0,3]" ] || fail "the status shows $shown"

echo "-- a hypervisor that exits at once is not Running"
printf '#!/bin/sh\nexit 3\n' >"$hypervisor.new"
chmod 755 "$hypervisor.new"
mv "$hypervisor.new" "$hypervisor"
expect 1 "ended right after the start" vm restart web --wait
expect 0 "" vm stop web --wait
expect 1 "ended right after the start" vm start web --node n1 --wait
expect 1 "Failed" vm status web
is_gone_from web 1 || fail "something of web is left on n1"

echo "-- nor is one that systemd has just started again when the wait for the first process ends"
chmod 777 "$dir/shared"
printf '#!/bin/sh\nmkdir %s || sleep 0.8\nexit 3\n' "$dir/shared/ran" >"$hypervisor" # the second process lives this long
mkdir -p "$dir/h1/units/microvm@web.service.d"
printf '[Service]\nRestartSec=1.6s\n' >"$dir/h1/units/microvm@web.service.d/sooner.conf"
host_in 1 systemctl daemon-reload
expect 1 "ended right after the start" vm start web --node n1 --wait
is_gone_from web 1 || fail "something of web is left on n1"

echo "-- nor does a start wait for the socket of a QEMU that has exited"
runner=$("$rig/../../helper/mock_runners.py" "$dir/store" db qemu)
cp "$hypervisor" "$runner-parts/bin/qemu-system-x86_64"
expect 0 "" host_in 1 "$BLIXARD" vm import-runner "$runner"
expect 0 "" vm import db
expect 1 "ended right after the start" vm start db --node n1 --wait

echo "-- each node reports whether the user microvm has KVM, and follows a change"
reports() { host_on 1 node show "$1" -o json | jq -e --arg kvm "$2" '.kvm == $kvm and
	((.capabilities | index("kvm")) != null) == ($kvm == "Usable")' >/dev/null; } # NODE STATE
until_true 30 reports n1 Usable
until_true 30 reports n2 Unusable
expect 0 "" host_in 2 "$BLIXARD" vm import-runner "$runner"
expect 1 "has no KVM" vm can-run db --node n2
expect 1 "its host has no KVM" vm start db --node n2 --wait
microvm_kvm 2
expect 0 yes vm can-run db --node n2
until_true 30 reports n2 Usable

echo "-- the status says how a guest moves, and a target that cannot write its disk does not cost it"
image=$dir/shared/app.img
microvm_image "$image"
runner=$("$rig/../../helper/mock_runners.py" "$dir/store" app firecracker --volume "$image" --ledger "$dir/shared/boots")
for i in 1 2; do expect 0 "" host_in $i "$BLIXARD" vm import-runner "$runner"; done
expect 0 "" vm import app --disk "$image,shared"
expect 0 "Running on n1" vm start app --node n1 --wait
expect_soon 0 "cold to n2: its hypervisor is not QEMU" vm status app
chmod 644 "$image"
expect 1 "may not write its disk" vm can-run app --node n2
expect 1 "may not write its disk" vm migrate app --to n2 --wait
chmod 666 "$image"
[ "$(wc -l <"$dir/shared/boots")" = 1 ] || fail "the guest has booted again"

host_in 2 chgrp root /dev/kvm
until_true 30 reports n2 Unusable
expect_soon 0 "to no other node" vm status app
