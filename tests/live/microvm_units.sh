#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# microvm@.service and the helper in its sandbox, on a host with a systemd of its own and no member.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"
. "$rig/microvm.sh"

trap hosts_down EXIT
[ "$(id -u)" = 0 ] || cannot "hosts in namespaces need root"
net_up 1 || cannot "no network namespaces can be made"
host_boot 1 || cannot "the host does not boot"
microvm_host 1
vms=$dir/h1/microvms

ask() { # NAME VERB [FIELDS]
	python3 - "$dir/h1/run/blixard-vm.socket" "{\"name\": \"$1\", \"verb\": \"$2\"${3:+, $3}}" <<-'END'
		import socket, sys
		with socket.socket(socket.AF_UNIX) as helper:
		    helper.connect(sys.argv[1])
		    helper.sendall(sys.argv[2].encode() + b"\n")
		    print(helper.makefile().read())
	END
}
unit() { host_in 1 systemctl "${@:2}" "microvm@$1.service"; }
unit_is() { [ "$(unit "$1" show -P ActiveState)" = "$2" ]; }
has_logged() { host_in 1 journalctl -o cat -u "microvm@$1.service" | grep -a "$2"; }
# The kernel gives up on an address after 3 s, which an emulated guest may need.
guest_answers() { [[ $(host_in 1 timeout 10 bash -c ': </dev/tcp/10.80.0.2/1' 2>&1) == *refused* ]]; }
signal_in() { # NAME SIGNAL PROGRAM: to that process of the unit
	local pid
	for pid in $(cat "$(cat "$dir/h1/cgroup")/system.slice/system-microvm.slice/microvm@$1.service/cgroup.procs"); do
		[[ $(cat "/proc/$pid/comm") != "$3"* ]] || { kill "-$2" "$pid" && return; }
	done
	fail "no $3 runs for $1"
}
create() {
	host_in 1 "$BLIXARD" vm create "$@" --kernel "$GUEST_KERNEL" --initrd "$GUEST_INITRD" \
		--memory 96 --notify --append quiet --image disk.img
}

echo "-- the member reaches the helper, and a client in its group does not"
connect_as() {
	host_in 1 setpriv --reuid "$1" --regid blixard --clear-groups /usr/bin/python3 -c \
		'import socket; socket.socket(socket.AF_UNIX).connect("/run/blixard-vm.socket")'
}
expect 0 '' connect_as blixard
expect 1 'Permission denied' connect_as 65534

echo "-- a runner that always ends reaches the start limit"
mkdir -p "$dir/broken/bin" "$dir/h1/units/microvm@broken.service.d"
printf '[Service]\nRestartSec=10ms\n' >"$dir/h1/units/microvm@broken.service.d/test.conf"
printf '#!/bin/sh\necho >>starts\nexit 1\n' >"$dir/broken/bin/microvm-run"
chmod 755 "$dir/broken/bin/microvm-run"
host_in 1 "$BLIXARD" vm import-runner "$dir/broken" --name broken
unit broken start
has_given_up() { unit_is broken failed && [ "$(wc -l <"$vms/broken/starts")" = 5 ]; }
until_true 30 has_given_up

echo "-- the user microvm cannot replace what root runs"
create web --net tap:br0
expect 1 'not permitted' host_in 1 setpriv --reuid microvm --regid kvm --clear-groups \
	ln -sfnT /tmp /var/lib/microvms/web/current

echo "-- a VLAN needs a bridge that keeps it apart"
microvm_image "$vms/web/disk.img"
host_in 1 sh -ec 'ip link add br0 up type bridge; ip address add 10.80.0.1/24 dev br0'
expect 0 BLX_OK ask web prepare '"networks": [{"vlan": 7}]'
expect 1 vlan_filtering host_in 1 /var/lib/microvms/web/current/bin/tap-up

echo "-- a guest is ready when it says so, and has its address"
expect 0 BLX_OK ask web prepare '"networks": [{"address": "10.80.0.2/24"}]'
unit web start
expect 0 BLX_OK ask web wake
until_true 30 has_logged web 'guest: ready'
until_true 30 guest_answers

echo "-- the sandbox of the helper allows a migration with a mirror"
disks='"disks": [{"path": "disk.img"}], "mirror": true, "epoch": 2'
create twin --net tap:br0
mkdir "$dir/h1/units/microvm@twin.service.d"
printf '[Service]\nEnvironment=BLIXARD_INCOMING=1\n' >"$dir/h1/units/microvm@twin.service.d/test.conf"
host_in 1 systemctl daemon-reload
of_web=$(ask web inspect "$disks" | jq -c '{key, sizes}' | tr -d '{}')
of_twin=$(ask twin inspect | jq -c '{key}' | tr -d '{}')
expect 0 BLX_OK ask twin prepare "$disks, $of_web"
unit twin start
address=$(ask twin receive "$disks, $of_web, \"host\": \"localhost\"" | jq -e .address)
expect 0 BLX_OK ask web send "$disks, $of_twin, \"address\": $address"
unit web stop
expect 0 '"resumed":true' ask twin wake "$disks"
until_true 30 guest_answers

echo "-- a stop presses the power button, and leaves nothing"
signal_in twin STOP cat # the reader of the console is late; systemd resumes it with its SIGTERM
unit twin stop
until_true 30 has_logged twin 'guest: powering off'
for name in web twin; do
	unit_is $name inactive ||
		fail "$name has failed: $(unit $name show -p Result,ExecMainCode,ExecMainStatus,ExecStop,ExecStopPost)
			$(has_logged $name . | tail)"
done
[ ! -L "$vms/web/booted" ] || fail "booted is left"
[ -z "$(host_in 1 ip -o link show master br0)" ] || fail "a tap is left"
expect 0 '"boots": 1' "$rig/../stamps.py" "$vms/twin/disk.img"
