# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash source-path=SCRIPTDIR disable=SC2154 # dir is of lib.sh
# Hosts of ../hosts.sh that are an installed Debian (rig/debian-root.sh), with its own generators,
# units and servers. Blixard is installed there as by its package: the member is not root, and
# starts at boot. What a host writes outlasts its reboots. To be read after lib.sh, with
# BLX_LIVE_DIR=/tmp.
#
# $dir/units.list is the list of each host. All hosts see $dir/shared at /srv/shared, as they would
# see a file server. $dir/hI/units is a directory of units, and $dir/hI/disk has what a host wrote.
. "$(dirname "${BASH_SOURCE[0]}")/../hosts.sh"
: "${AGENTD:?the path of blixard-agentd}"
data=$(realpath "$rig/../../../data")
debian=$(realpath -m "$rig/../../../build-tools/debian")

[ -d "$debian" ] || cannot "there is no Debian in $debian: run scripts/deps"
# After a "chown -R" of the project, the servers there cannot read their files.
[ "$(stat -c %u "$debian")" = 0 ] ||
	fail "$debian does not belong to root: remove it, and run \"scripts/deps ci\""
chmod 755 "$dir"
mkdir -m 755 "$dir/shared"

# The libraries that the programs need and the system lacks come from this machine.
debian_install_programs() { # DISK
	local library lazy
	mapfile -t lazy < <(PATH=$PATH:/sbin ldconfig -p |
		awk '$1 ~ /^(libmicrohttpd.so.12|libarchive.so.13)$/ && !seen[$1]++ { print $NF }')
	install -D "$BLIXARD" "$1/usr/bin/blixard"
	[ ! -e "$BLIXARD-guard" ] || install -D "$BLIXARD-guard" "$1/usr/bin/blixard-guard"
	[ ! -e "$BLIXARD-gate" ] || install -D "$BLIXARD-gate" "$1/usr/bin/blixard-gate"
	install -D "$AGENTD" "$1/usr/sbin/blixard-agentd"
	for library in "${lazy[@]}" $(ldd "$BLIXARD" "$AGENTD" "${lazy[@]}" | awk '$2 == "=>" { print $3 }' | sort -u); do
		[ -e "$debian$library" ] || install -D -t "$1/usr/lib" "$library"
	done
}

host_unit() { # I
	local disk=$dir/h$1/disk
	debian_install_programs "$disk"
	install -D -m 644 -t "$disk/usr/lib/systemd/system" "$data"/blixard{,-agentd}.service \
		"$data/blixard-agentd.socket" "$data"/blixard-{data,programs}{.socket,@.service}
	[ -z "${BLIXARD_HELPER:-}" ] || install -D "$BLIXARD_HELPER" "$disk/usr/sbin/blixard-helper"
	sed -i 's|^ExecStart=.*|& --guard /usr/bin/blixard|' \
		"$disk/usr/lib/systemd/system/blixard-agentd.service" # the build may have another prefix
	install -D -m 644 "$data/blixard.sysusers" "$disk/usr/lib/sysusers.d/blixard.conf"
	install -D -m 644 "$data/blixard.tmpfiles" "$disk/usr/lib/tmpfiles.d/blixard.conf"
	debian_configure "$1"
}
debian_configure() { # I
	local host=$dir/h$1 disk=$dir/h$1/disk
	install -D -m 644 "$dir/units.list" "$disk/etc/blixard.units"
	printf '%s\n' data-dir=/var/lib/blixard/data services=yes >"$disk/etc/blixard.conf"
	printf '127.0.0.1 localhost\n127.0.1.1 h%s\n' "$1" >"$disk/etc/hosts"
	mkdir -p "$host/units"
	printf '%s %s\n' "$host/state" /var/lib/blixard "$host/units" /usr/local/lib/systemd/system \
		"$dir/shared" /srv/shared >"$host/mounts"
	ln -sfn run/blixard/blixard.sock "$host/sock"
}

# The first boot ends with what the package and its administrator do.
host_install() { host_in "$1" sh -ec 'systemd-sysusers 2>/dev/null; systemd-tmpfiles --create blixard.conf'; } # I
host_boot() { # I
	"$rig/systemd.sh" start "$dir/h$1" "$net$1" "$debian" || return
	[ ! -L "$dir/h$1/disk/etc/systemd/system/multi-user.target.wants/blixard.service" ] || return 0
	host_install "$1" || return
	host_in "$1" sh -ec 'chown -R blixard:blixard /var/lib/blixard
		systemctl enable -q --now --no-block blixard.service'
}

host_has_booted() { [[ $(host_in "$1" systemctl is-system-running) =~ ^(running|degraded)$ ]]; }
host_is_off() { ! grep -qs 'populated 1' "$(cat "$dir/h$1/cgroup")/cgroup.events"; }
host_ready() {
	until_true 120 host_is_ready "$1"
	until_true 120 host_has_booted "$1"
}
host_shut_down() { # I
	host_in "$1" systemctl poweroff --no-block || true # the shutdown may end this command, too
	until_true 120 host_is_off "$1"
	host_kill "$1"
}

fail() {
	local i
	echo "FAILED: $*" >&2
	for i in 1 2 3; do
		echo "-- the journal of host $i" >&2
		timeout 10 "$rig/systemd.sh" in "$dir/h$i" journalctl -q -n 25 -o short-precise >&2 || true
	done
	exit 1
}
