# SPDX-License-Identifier: Apache-2.0
# What a host of hosts.sh needs for microVMs. To be read after hosts.sh, with BLX_LIVE_DIR=/tmp.
: "${BLIXARD_HELPER:?the path of blixard-helper}"

# microvm_host I: installs the units in a host that has booted. Its /var/lib/microvms is
# $dir/hI/microvms, which outlasts a power failure.
microvm_host() {
	local name data=$(realpath "$rig/../../../data")
	chmod 755 "$dir"
	for name in blixard-vm.socket blixard-vm@.service microvm@.service microvm-virtiofsd@.service; do
		sed "s|/usr/sbin/blixard-helper|$BLIXARD_HELPER|" "$data/$name" >"$dir/h$1/units/$name"
	done
	cp "$data/blixard-logs.socket" "$dir/h$1/units"
	sed "s|^ExecStart=.*|BindReadOnlyPaths=$BLIXARD_HELPER:/run/helper\nExecStart=/usr/bin/env /run/helper logs|" \
		"$data/blixard-logs@.service" >"$dir/h$1/units/blixard-logs@.service"
	mkdir -p -m 755 "$dir/h$1/microvms"
	host_in "$1" sh -ec "
		systemd-sysusers '$data/blixard.sysusers' 2>/dev/null
		mkdir -p /var/lib/microvms /dev/net
		mount --bind '$dir/h$1/microvms' /var/lib/microvms
		systemd-tmpfiles --remove --boot '$data/blixard.tmpfiles'
		mknod -m 666 /dev/net/tun c 10 200
		systemctl daemon-reload
		systemctl start systemd-journald.service blixard-vm.socket blixard-logs.socket
		systemd-tmpfiles --create --prefix=/run/log"
}

# microvm_kvm I: gives the host a /dev/kvm for mock runners. Nothing opens it, so it needs no driver.
microvm_kvm() {
	host_in "$1" sh -ec '[ -e /dev/kvm ] || mknod -m 660 /dev/kvm c 10 232; chgrp kvm /dev/kvm'
}

# microvm_image PATH: an empty disk for 13 minutes of stamps, which the user microvm may write.
microvm_image() {
	truncate -s 4M "$1"
	chmod 666 "$1"
}
