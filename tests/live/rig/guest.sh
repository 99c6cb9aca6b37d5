#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# guest.sh UNPACKED OUT: builds a guest for tests, OUT/guest-kernel and OUT/guest-initrd, from
# Debian's cloud kernel and busybox-static. scripts/deps has unpacked those into UNPACKED.
#
# The guest reports readiness, gives a shell on its console, powers off on the power button, and
# stamps its first disk (stamp.c). 96 MiB are enough. Words on its command line:
#   guest.deaf      it ignores the power button and ctrl-alt-del
#   guest.unready   it never reports readiness
#   guest.crash     its kernel panics instead
set -euo pipefail
from=$1 out=$2
root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT

mkdir -p "$root"/{bin,dev,proc,sys,lib,etc/acpi/PWRF} "$out"
cp "$(find "$from" -type f -path '*/bin/busybox')" "$root/bin/"
for applet in $("$root/bin/busybox" --list); do
	[ "$applet" = busybox ] || ln -s busybox "$root/bin/$applet"
done
cc -static -O2 -s -D_GNU_SOURCE -o "$root/bin/stamp" "$(dirname "$0")/stamp.c"

# A module that is not found is part of the kernel.
for module in virtio_ring virtio virtio_mmio virtio_console virtio_blk failover net_failover \
	virtio_net virtio_balloon button evdev; do
	file=$(find "$from" -name "$module.ko" -o -name "$module.ko.xz")
	case $file in
	'') continue ;;
	*.xz) "$root/bin/xzcat" "$file" >"$root/lib/$module.ko" ;;
	*) cp "$file" "$root/lib/" ;;
	esac
	echo "/lib/$module.ko" >>"$root/lib/order"
done

printf '#!/bin/sh\nkill -INT 1\n' >"$root/etc/acpi/PWRF/00000080"
cat >"$root/init" <<'END'
#!/bin/sh
mount -t devtmpfs dev /dev
mount -t proc proc /proc
mount -t sysfs sysfs /sys
exec </dev/ttyS0 >/dev/ttyS0 2>&1
while read -r module; do insmod "$module"; done </lib/order

read -r words </proc/cmdline
has() { case " $words " in *" $1 "*) ;; *) false ;; esac; }
for word in $words; do
	case $word in
	blixard.epoch=*) epoch=${word#*=} ;;
	blixard.address0=*) ip address add "${word#*=}" dev eth0 && ip link set eth0 up ;;
	esac
done

trap 'has guest.deaf || { echo "guest: powering off"; poweroff -f; }' INT
echo 0 >/proc/sys/kernel/ctrl-alt-del
acpid -f -c /etc/acpi -l /dev/null -p /acpid.pid &
[ ! -b /dev/vda ] || stamp /dev/vda "${epoch:-0}" &
while :; do setsid sh -c 'exec sh </dev/ttyS0'; done &

! has guest.crash || echo c >/proc/sysrq-trigger
for port in /dev/vport*; do
	has guest.unready || [ ! -c "$port" ] || echo READY=1 >"$port"
done
echo "guest: ready"
while :; do wait; done
END
chmod 755 "$root" "$root/init" "$root/etc/acpi/PWRF/00000080"

(cd "$root" && find . | bin/busybox cpio -o -H newc -R 0:0 2>/dev/null) >"$out/guest-initrd"
cp "$from"/boot/vmlinuz-* "$out/guest-kernel"
