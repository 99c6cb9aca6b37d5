# SPDX-License-Identifier: Apache-2.0
# Hosts of hosts.sh whose members run by the installed units: not as root, and with blixard-agentd.
# $dir/units.list is the list of each host; without that file, a host has none.
: "${AGENTD:?the path of blixard-agentd}"
data=$(realpath "$rig/../../../data")

[ "$(id -u)" = 0 ] || cannot "hosts in namespaces need root"
chmod 755 "$dir"
setpriv --reuid 65534 --regid 65534 --clear-groups "$BLIXARD" --version >/dev/null ||
	fail "user 65534 may not run $BLIXARD: let others into the directories above it"

# What the installed units need to run from here: the programs may be below /tmp or /home.
installed_unit() { # I
	local units=$dir/h$1/units name
	mkdir -p "$units"
	for name in blixard.service blixard-agentd.service blixard-agentd.socket; do
		sed -e "s|^ExecStart=/usr/bin/blixard|ExecStart=$BLIXARD|" \
			-e "s|^ExecStart=/usr/sbin/blixard-agentd|ExecStart=$AGENTD --guard $BLIXARD|" \
			"$data/$name" >"$units/$name"
	done
	host_data_socket "$1"
	cp "$data/blixard-data.socket" "$units" # with its user, who is made after the boot
	rm "$units/sockets.target.wants/blixard-data.socket"
	mkdir "$units/blixard.service.d" "$units/blixard-agentd.service.d"
	printf '[Service]\nPrivateTmp=no\nProtectHome=read-only\nRestart=no\nStandardError=append:%s\n' \
		"$dir/h$1.log" >"$units/blixard.service.d/test.conf"
	printf '[Service]\nPrivateTmp=no\nInaccessiblePaths=\nStandardError=append:%s\n' \
		"$dir/h$1-agentd.log" >"$units/blixard-agentd.service.d/test.conf"
	ln -sfn run/blixard/blixard.sock "$dir/h$1/sock"
}
installed_boot() { # I SETTING...
	"$rig/systemd.sh" start "$dir/h$1" "$net$1" || return
	host_in "$1" systemd-sysusers "$data/blixard.sysusers" 2>/dev/null
	host_in "$1" systemd-tmpfiles --create "$data/blixard.tmpfiles"
	host_in "$1" chown -R blixard:blixard /var/lib/blixard
	[ ! -e "$dir/units.list" ] || host_in "$1" cp "$dir/units.list" /etc/blixard.units
	printf '%s\n' data-dir=/var/lib/blixard/data services=yes \
		"${@:2}" | host_in "$1" tee /etc/blixard.conf >/dev/null
	host_in "$1" systemctl start --no-block blixard.service
}
