#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The kernel enforces the memory and CPU of a service. Hosts in namespaces have these controllers
# only on some machines, so this machine's systemd boots in a QEMU guest, which runs enforce_guest.sh.
here=$(dirname "$0")
# shellcheck source=tests/live/lib.sh
. "$here/lib.sh"
: "${GUEST_KERNEL:?}" "${GUEST_INITRD:?}" "${GUEST_PARTS:?the unpacked kernel and busybox}"

root=$dir/root
units=$root/etc/systemd/system
install -D "$BLIXARD" "$root/bin/blixard"
install "$here/enforce_guest.sh" "$root/story"
programs=(/usr/bin/dbus-daemon /usr/lib/systemd/systemd)
[ ! -e /usr/lib/systemd/systemd-executor ] || programs+=(/usr/lib/systemd/systemd-executor)
for file in "${programs[@]}" $(ldd "$BLIXARD" | awk '$1 ~ /^\// { print $1 }'); do
	install -D "$file" "$root$file"
done
ldd "$BLIXARD" "${programs[@]}" | awk '$2 == "=>" { print $3 }' | sort -u |
	xargs -I{} install -D -t "$root/usr/lib" {}

mkdir -p "$units" "$root"/{run,tmp,var/tmp}
"$BLIXARD" cluster init --bundle "$dir" n1=127.0.0.1:7000 &>/dev/null
"$BLIXARD" cluster init --data-dir "$root/data" --from "$dir/n1.bundle" >/dev/null
touch "$root"/etc/{os-release,machine-id}
echo root:x:0:0::/:/bin/sh >"$root/etc/passwd"
cat >"$root/etc/dbus.conf" <<'END'
<busconfig><type>system</type><listen>systemd:</listen><policy context="default">
<allow own="*"/><allow send_destination="*"/><allow receive_sender="*"/></policy></busconfig>
END
unit() { printf '%s\n' "${@:2}" >"$units/$1"; } # NAME LINE...
for name in sysinit basic; do unit $name.target '[Unit]' DefaultDependencies=no; done
unit default.target '[Unit]' Wants=story.service
unit dbus.socket '[Socket]' ListenStream=/run/dbus/system_bus_socket
unit dbus.service '[Unit]' Requires=dbus.socket '[Service]' Type=notify \
	'ExecStart=/usr/bin/dbus-daemon --config-file=/etc/dbus.conf --nofork'
unit blixard.service '[Unit]' {Requires,After}=dbus.service '[Service]' Type=notify \
	'ExecStart=/bin/blixard node run --data-dir /data --services --socket /run/sock' \
	StandardOutput=tty TTYPath=/dev/ttyS0
unit story.service '[Unit]' {Wants,After}=blixard.service '[Service]' ExecStart=/story \
	StandardOutput=tty TTYPath=/dev/ttyS0 'ExecStopPost=/bin/reboot -f'
for name in spin eat; do unit "unit-$name.service" '[Service]' "ExecStart=/story $name"; done

(cat "$GUEST_INITRD" && cd "$root" &&
	find . | "$(find "$GUEST_PARTS" -type f -path '*/bin/busybox')" cpio -o -H newc -R 0:0 2>/dev/null) >"$dir/initrd"
timeout 600 qemu-system-x86_64 -nodefaults -display none -no-reboot -m 768 -accel tcg \
	-serial "file:$dir/guest.log" -kernel "$GUEST_KERNEL" -initrd "$dir/initrd" \
	-append "console=ttyS0 loglevel=2 panic=-1 rdinit=/usr/lib/systemd/systemd systemd.log_target=console" ||
	fail "the guest has not ended: $(cat "$dir/guest.log")"
grep -aq 'guest: all is enforced' "$dir/guest.log" || fail "$(cat "$dir/guest.log")"
grep -a 'guest: ' "$dir/guest.log"
