# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash source-path=SCRIPTDIR disable=SC2154 # dir is of lib.sh
# Three hosts of hosts.sh, n1 to n3, that have the package and no member. A fourth namespace is the
# rest of the world: it has clients, and a DNS server that knows outside.example. To be read after
# lib.sh, with BLX_LIVE_DIR=/tmp. A higher outside_number leaves namespaces for further hosts.
. "$(dirname "${BASH_SOURCE[0]}")/hosts.sh"
outside_number=${outside_number:-4}
outside_ip=10.79.0.$outside_number
unset SUDO_USER http_proxy all_proxy ALL_PROXY # commands on the hosts inherit the environment

outside() { ip netns exec "$net$outside_number" "$@"; }
resolves() { [ "$(host_in "$1" getent ahostsv4 "$2" | awk '{ print $1 }' | sort -u | xargs)" = "$3" ]; }
resolves_outside() { resolves "$1" outside.example 192.0.2.7; }
has_voters() { # I COUNT
	host_on "$1" cluster members -o json |
		jq -e "(.members | length) == $2 and all(.members[]; .role == \"voter\" and .connected)"
}

# curl brings the library for HTTP checks. Secrets need a /run that is shared, and a tmpfs.
fresh_disk() { # I
	local disk=$dir/h$1/disk curl library
	local units=$disk/etc/systemd/system
	curl=$(command -v curl) || cannot "there is no curl: run scripts/deps"
	mkdir -p "$dir/h$1/state" "$units/sysinit.target.wants"
	host_unit "$1"
	rm "$disk/etc/blixard.units"
	install -m 644 "$data/blixard.conf" "$disk/etc/"
	install -m 644 -t "$disk/usr/lib/systemd/system" "$data"/blixard-logs{.socket,@.service}
	install -m 644 -t "$disk/usr/lib/systemd/system" "$data"/blixard-exec{.socket,@.service}
	install "$curl" "$disk/usr/bin/"
	for library in $(ldd "$curl" "$BLIXARD_HELPER" | awk '$2 == "=>" { print $3 }' | sort -u); do
		[ -e "$debian$library" ] || install -D -t "$disk/usr/lib" "$library"
	done
	ln -s /dev/null "$units/postgresql.service"
	ln -s /dev/null "$units/nginx.service"
	printf '%s\n' '[Unit]' DefaultDependencies=no Before=sysinit.target '[Service]' Type=oneshot \
		'ExecStart=mount --make-rshared /run' \
		'ExecStart=mount --mkdir -t tmpfs -o mode=755 tmpfs /run/blixard-agentd' >"$units/share.service"
	ln -s ../share.service "$units/sysinit.target.wants/"
	printf '127.0.0.1 localhost\n127.0.1.1 n%s\n' "$1" >"$disk/etc/hosts"
	echo "nameserver $outside_ip" >"$disk/etc/resolv.conf"
}

fresh_boot() { # I
	"$rig/systemd.sh" start "$dir/h$1" "$net$1" "$debian" || cannot "host $1 does not boot"
	host_in "$1" hostname "n$1"
}

fresh_install() { # I
	until_true 120 host_has_booted "$1"
	host_install "$1"
	until_true 60 resolves_outside "$1"
}

fresh_up() {
	local i
	: "${BLIXARD_HELPER:?the path of blixard-helper}"
	trap hosts_down EXIT
	[ "$(id -u)" = 0 ] || cannot "hosts in namespaces need root"
	net_up "$outside_number" || cannot "no network namespaces can be made"
	ip netns exec "$net$outside_number" "$rig/../debian/outside_dns.py" "$outside_ip" &
	pids+=($!)
	touch "$dir/units.list"
	for i in 1 2 3; do
		fresh_disk "$i"
		fresh_boot "$i"
	done
	for i in 1 2 3; do fresh_install "$i"; done
}
