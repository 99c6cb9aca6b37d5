#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# orchestrator.sh BUILD blixard|nomad [tuned]: three hosts of tests/live/debian that have the product and
# /opt/web, and a fourth namespace for the client. orchestrators.py drives it as requests.sh says, and begins
# with product_up. NOMAD is the directory with the program.
# shellcheck source-path=SCRIPTDIR/../../tests/live disable=SC2034 # the rig reads the variables
BLIXARD=$1/cli/blixard AGENTD=$1/cli/blixard-agentd BLIXARD_HELPER=$1/daemons/helper/blixard-helper
build=$1 product=$2 tuned=${3:-}
BLX_LIVE_DIR=/tmp # short, for sockets
peers=$(cd "$(dirname "$0")" && pwd)
. "$peers/../../tests/live/lib.sh"
. "$peers/../../tests/live/debian/fresh.sh"

blixard_disk() { # I
	local disk=$dir/h$1/disk
	echo 'trust cluster' >"$disk/etc/blixard.units"
	echo 0123456789abcdef0123456789abcdef >"$disk/etc/blixard.tokens"
	printf '%s\n' data-dir=/var/lib/blixard/data services=yes http=unix:/run/blixard/http.sock \
		http-tokens=/etc/blixard.tokens >"$disk/etc/blixard.conf"
}
blixard_up() {
	local i
	"$BLIXARD" cluster init --bundle "$dir" n{1=10.79.0.1,2=10.79.0.2,3=10.79.0.3}:7000 &>/dev/null
	for i in 1 2 3; do
		"$BLIXARD" cluster init --data-dir "$dir/h$i/state/data" --from "$dir/n$i.bundle" >/dev/null
		host_install "$i"
		host_in "$i" sh -ec 'chmod 600 /etc/blixard.tokens
			chown -R blixard:blixard /var/lib/blixard /etc/blixard.tokens
			systemctl enable -q --now --no-block blixard.service'
	done
	for i in 1 2 3; do until_true 120 host_is_back "$i"; done
	if [ -n "$tuned" ]; then
		hosts_set failover.time=3s
		hosts_lease 1500
	fi
}

# KillMode=, KillSignal= and the restart are those of the unit in Nomad's package.
nomad_disk() { # I
	local disk=$dir/h$1/disk
	echo "${NOMAD:?} /opt/nomad" >>"$dir/h$1/mounts"
	sed "s/@I@/$1/; ${tuned:+s/#tuned //}" "$peers/nomad.hcl" >"$disk/etc/nomad.hcl"
	printf '%s\n' '[Service]' Environment=CHECKPOINT_DISABLE=1 KillMode=process KillSignal=SIGINT \
		'ExecStart=/opt/nomad/nomad agent -config /etc/nomad.hcl' Restart=on-failure RestartSec=2 \
		TasksMax=infinity '[Install]' WantedBy=multi-user.target >"$disk/etc/systemd/system/nomad.service"
}
nomad_up() { for i in 1 2 3; do host_in "$i" systemctl enable -q --now --no-block nomad.service; done; }

product_up() { "${product}_up"; }

# Each program of Nomad runs in one of these namespaces, and no host boots before this check.
power_on() { # I
	ip netns exec "$net$1" "$peers/isolated"
	net_mend "$1"
	fresh_boot "$1"
}
# A host without power sends nothing, but the kernel would close the connections of a killed one.
power_off() { net_cut "$1" && host_kill "$1"; } # I

# The other hosts and host I send their frames to nobody. The client still reaches all three.
partition() { # I replace|delete
	local i
	for i in 1 2 3; do
		[ "$i" != "$1" ] || continue
		ip -n "$net$i" neigh "$2" "10.79.0.$1" lladdr 02:00:00:00:00:99 dev eth0
		ip -n "$net$1" neigh "$2" "10.79.0.$i" lladdr 02:00:00:00:00:99 dev eth0
	done
}

trap hosts_down EXIT
net_up 4
touch "$dir/units.list"
for i in 1 2 3; do
	fresh_disk "$i"
	for unit in redis-server.service timers.target; do ln -s /dev/null "$dir/h$i/disk/etc/systemd/system/$unit"; done
	install -D "$build/bench/bench-web" "$dir/h$i/disk/opt/web"
	"${product}_disk" "$i"
	power_on "$i"
done </dev/null >&2
for i in 1 2 3; do until_true 120 host_has_booted "$i"; done
# shellcheck source-path=SCRIPTDIR
. "$peers/requests.sh"
