#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The life of one Debian host whose /etc/systemd/system is read-only: an enabled unit stays gated
# over reboots.
#   life.sh [ROOT]    ROOT: another installed Debian. From systemd 254 on, it also soft-reboots.
# shellcheck source-path=SCRIPTDIR
BLX_LIVE_DIR=/tmp
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../debian/hosts.sh"
. "$(dirname "$0")/../rig/faults.sh"
debian=${1:-$debian}
host=$dir/h1 disk=$dir/h1/disk uid=65534

trap hosts_down EXIT
[ "$(id -u)" = 0 ] || cannot "hosts in namespaces need root"
net_up 1 || cannot "no network namespaces can be made"
printf '%s\n' 'unit app*.service' "user $uid" >"$dir/units.list"
mkdir -p "$host/state" "$dir/small-etc"
"$BLIXARD" cluster init --data-dir "$host/state/data" --name n1 n1=10.79.0.1:7000 &>/dev/null
host_unit 1
install -D -t "$disk/usr/lib/systemd/system-generators" "$data/blixard-generator"
install -D -t "$disk/usr/lib/systemd/user-generators" "$data/blixard-generator"
install -m 644 -t "$disk/usr/lib/systemd/system" "$data/blixard-gates.service"
mount -t tmpfs -o ro tmpfs "$dir/small-etc"
echo "$dir/small-etc /etc/systemd/system" >>"$host/mounts"
# The mounts of the rig must outlast a soft reboot.
for path in /etc/systemd/system /usr/local/lib/systemd/system /var/lib/blixard /srv/shared; do
	printf '[Unit]\nDefaultDependencies=no\n' | install -D -m 644 /dev/stdin \
		"$disk/usr/lib/systemd/system/$(systemd-escape -p --suffix=mount $path).d/keep.conf"
done

# Each start of a unit leaves a line. All units are enabled; app2 has its gate as a unit of its own.
unit() { # FILE SETTING WANTED_BY
	mkdir -p "${1%/*}/$3.wants"
	printf '[Service]\n%s\nExecStart=/bin/sh -c "echo %%n >>/srv/shared/starts; exec sleep 9000"\n' \
		"$2" >"$1"
	ln -s "../${1##*/}" "${1%/*}/$3.wants/"
}
install -m 666 /dev/null "$dir/shared/starts"
unit "$host/units/app1.service" "" multi-user.target
unit "$host/units/app2.service" User=nobody multi-user.target
unit "$disk/usr/lib/systemd/user/app3.service" "" default.target
cat >"$host/units/user-manager.service" <<UNIT
[Service]
Type=notify
User=$uid
RuntimeDirectory=user/$uid
Delegate=yes
Environment=XDG_RUNTIME_DIR=/run/user/$uid HOME=/run/user/$uid
ExecStart=/lib/systemd/systemd --user
UNIT
mkdir -p "$disk/usr/lib/systemd/user/sockets.target.wants"
ln -sf ../dbus.socket "$disk/usr/lib/systemd/user/sockets.target.wants/"
printf '[Socket]\nListenStream=%%t/bus\n' >"$disk/usr/lib/systemd/user/dbus.socket"
printf '[Service]\nExecStart=/usr/bin/dbus-daemon --session --address=systemd: --systemd-activation\n' \
	>"$disk/usr/lib/systemd/user/dbus.service"
ln -s ../user-manager.service "$host/units/multi-user.target.wants/"

svc() { host_on 1 --timeout 90s svc "$@"; }
boot() { "$rig/systemd.sh" start "$host" "${net}1" "$debian" || cannot "the host does not boot"; }
start_member() {
	host_in 1 systemctl start blixard
	host_ready 1
}
# The member is not enabled, so only the gates keep the units from running.
check_gated() {
	until_true 120 host_has_booted 1
	until_true 60 user_ctl 1 $uid is-active default.target
	[ ! -s "$dir/shared/starts" ] || fail "$1: units have started: $(cat "$dir/shared/starts")"
	echo "ok: no unit has started $1"
}

boot
host_in 1 sh -ec 'systemd-sysusers blixard.conf 2>/dev/null; chown -R blixard:blixard /var/lib/blixard'
start_member
svc define app1
svc define app2
svc define app3 --manager user:$uid
for name in app1 app2 app3; do expect 0 "Running on n1" svc start $name --wait; done
! host_in 1 journalctl -u blixard-agentd | grep "do not survive" || fail "it warns without cause"

echo "-- a power failure"
host_kill 1
: >"$dir/shared/starts"
boot
check_gated "after a power failure"

echo "-- the member returns, and needs no reload"
fault_slow_reloads 1 0
start_member
have_started() { [ "$(sort -u "$dir/shared/starts" | wc -l)" = 3 ]; }
until_true 90 have_started
[ "$(reloads 1)" = 0 ] || fail "$(reloads 1) reloads"
[ "$(host_in 1 systemctl show -P NeedDaemonReload app2)" = no ] || fail "systemd asks for a reload"

echo "-- a soft reboot keeps /run, with a hold that may not have expired"
if [ -e "$debian/usr/lib/systemd/system/soft-reboot.target" ]; then
	: >"$dir/shared/starts"
	host_in 1 systemctl soft-reboot --no-block || true
	has_rebooted() { [ "$(host_in 1 systemctl show -P SoftRebootsCount)" = 1 ]; }
	until_true 120 has_rebooted
	check_gated "after a soft reboot"
	start_member
	until_true 90 have_started
else
	echo "this systemd has none"
fi

echo "-- /var is mounted after the generators have run"
host_kill 1
: >"$dir/shared/starts"
mv "$disk/var/lib/blixard-agentd" "$dir/shared/late"
echo "/srv/shared/late /var/lib/blixard-agentd none bind 0 0" >"$disk/etc/fstab"
boot
check_gated "with a late /var"

echo "-- without the generator, the host says that its gates are volatile"
host_in 1 sh -ec 'rm /usr/lib/systemd/system-generators/blixard-generator; systemctl daemon-reload'
start_member
has_warned() { host_in 1 journalctl -b -u blixard-agentd | grep "do not survive a reboot"; }
until_true 60 has_warned
