#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# rig.sh BUILD PRODUCT [VARIANT]: three hosts of tests/live/debian, on which PRODUCT keeps web.service
# answering at a floating address. contest.py drives it: this prints its directory and the prefix of its
# network namespaces, then runs each line of its input, and answers "STATUS OUTPUT". The hosts end with the input.
#
# The daemons talk on eth0, and the client reaches the address on eth1. PRODUCT.sh defines:
#   units, daemon     the product's units, as a regular expression; the unit that "the daemon" means
#   product_up        boots the hosts and starts the service
#   product_boot I    boots host I again
#   product_repair I  undoes on host I what an event has left
#   is_whole I        whether the cluster has settled, with host I
#   leader            prints the host that decides, if there is one
#   lead I            makes host I that one, or fails
#   move FROM TO      a planned move; TO is a wish
# shellcheck source-path=SCRIPTDIR/../../tests/live disable=SC2034 # PRODUCT.sh and the rig read the variables
BLIXARD=$1/cli/blixard AGENTD=$1/cli/blixard-agentd variant=${3:-}
BLX_LIVE_DIR=/tmp # short, for sockets
peers=$(cd "$(dirname "$0")" && pwd)
. "$peers/../../tests/live/lib.sh"
. "$peers/../../tests/live/debian/hosts.sh"
. "$peers/../../tests/live/rig/cgroup.sh"
. "$peers/../../tests/live/rig/pdu.sh"
debian=$debian-peers floating=10.80.0.50 units='' daemon=''
[ -d "$debian" ] || fail "there is no Debian in $debian: run scripts/deps peers"

# A peer starts only without the means to reset a machine, which "harmless" checks before each start.
host_disk() { # I
	local disk=$dir/h$1/disk unit
	mkdir -p "$disk/etc/systemd/system"
	for unit in {nginx,corosync,pacemaker,keepalived,logd,e2scrub_reap}.service timers.target; do
		ln -s /dev/null "$disk/etc/systemd/system/$unit"
	done
	install -D -t "$disk/usr/local/bin" "$peers/harmless"
	for unit in corosync pacemaker keepalived; do
		install -D -m 644 /dev/stdin "$disk/etc/systemd/system/$unit.service.d/harmless.conf" <<-END
			[Service]
			CapabilityBoundingSet=~CAP_SYS_BOOT CAP_MKNOD
			InaccessiblePaths=-/proc/sysrq-trigger
			ExecStartPre=/usr/local/bin/harmless
		END
	done
	cat >"$disk/etc/web.conf" <<-END
		daemon off; master_process off; pid /run/web.pid; error_log stderr; events {}
		http { access_log off; server { listen 80; return 200 "host $1"; } }
	END
	printf '[Service]\nExecStart=/usr/sbin/nginx -c /etc/web.conf\n' >"$disk/etc/systemd/system/web.service"
	printf '127.0.0.1 localhost\n127.0.1.1 h%s\n' "$1" >"$disk/etc/hosts"
	echo "$dir/shared /srv/shared" >"$dir/h$1/mounts"
}

product_boot() { "$rig/systemd.sh" start "$dir/h$1" "$net$1" "$debian"; }
peer_up() { # UNIT...: they start at boot
	local i unit
	trap hosts_down EXIT
	net_up 3
	net_clients_up 3
	for i in 1 2 3; do
		for unit in "$@"; do
			[ ! -L "$dir/h$i/disk/etc/systemd/system/$unit.service" ] || rm "$dir/h$i/disk/etc/systemd/system/$unit.service"
		done
		product_boot "$i"
	done
}

# A host without power sends nothing, but the kernel would close the connections of a killed one. So the
# cables go first. The power distribution unit calls this too, also during a boot. It starts few processes,
# because its time counts as that of a fence.
host_kill() { # I
	local group
	ip -n "${net}sw" -batch - <<<"link set p$1 nomaster"$'\n'"link set q$1 nomaster"
	read -r group 2>/dev/null <"$dir/h$1/cgroup" || return 0
	echo 1 2>/dev/null >"$group/cgroup.kill" || [ ! -d "$group" ]
	ip -n "$net$1" address flush to "$floating/32"
	while [[ $(<"$group/cgroup.events") == *'populated 1'* ]]; do sleep 0.01; done 2>/dev/null # between two polls
	rm -f "$dir/h$1"/{pid,init,cgroup}
	cgroup_gone "$group" &>/dev/null &
}
power_on() { # I
	printf 'link set %s master %s\n' "p$1" br0 "q$1" br1 | ip -n "${net}sw" -batch -
	[ -e "$dir/h$1/init" ] || product_boot "$1" || true # a fence may end the boot
}

signal_service() { host_in "$1" systemctl kill -s "$2" web.service; } # I SIGNAL
signal_daemon() { host_in "$1" systemctl kill -s "$2" "$daemon"; }    # I SIGNAL

# A fence can come late, so the host is switched on as often as it takes.
is_repaired() { power_on "$1" && product_repair "$1" && is_whole "$1"; }
repair() { # I
	[ ! -e "$dir/h$1/init" ] || host_in "$1" systemctl kill -s CONT "$daemon" web.service 2>/dev/null || true
	until is_repaired "$1" &>/dev/null; do
		[ $((SECONDS - asked_at)) -lt 120 ] || fail "host $1 is not back within 120 s"
		sleep 1 # between two polls, which are costly
	done
	ip -n "${net}100" neigh flush all # after an overlap, the client may know the wrong host
}

memory() { # I: prints the PSS of the product's processes and its anonymous part, in kB
	find "$(<"$dir/h$1/cgroup")" -regextype egrep -regex ".*/($units)\.service/cgroup\.procs" -exec cat {} + |
		sed 's,.*,/proc/&/smaps_rollup,' | { xargs cat 2>/dev/null || true; } |
		awk '{ kb[$1] += $2 } END { print kb["Pss:"], kb["Pss_Anon:"] }'
}
journal() { host_in "$1" journalctl -q -o short-precise --since "-$2s" >&2; } # I SECONDS

for i in 1 2 3; do host_disk "$i"; done
# shellcheck source=/dev/null
. "$peers/$2.sh"
pdu_up "$dir/shared/pdu" </dev/null >&2
product_up </dev/null >&2
# shellcheck source-path=SCRIPTDIR
. "$peers/requests.sh"
