#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The guard on a kernel that it may reset and that can be suspended: a QEMU guest with Linux's
# softdog. guest_init.sh has the stories. The guest's clock counts instructions, so its times do not
# depend on the load of the machine.
#   guest.sh STORY...
here=$(dirname "$0")
# shellcheck source=tests/live/lib.sh
. "$here/../lib.sh"
: "${GUEST_KERNEL:?}" "${GUEST_INITRD:?}" "${GUEST_PARTS:?the unpacked kernel and busybox}"

busybox=$(find "$GUEST_PARTS" -type f -path '*/bin/busybox')
mkdir -p "$dir/root/bin" "$dir/root/libs"
cp "$BLIXARD" "$dir/root/bin/blixard"
cp "$here/guest_init.sh" "$dir/root/fence"
ldd "$BLIXARD" | while read -r name _ path _; do
	case $name in
	/*) install -D "$name" "$dir/root$name" ;;
	*) [ -z "$path" ] || cp -L "$path" "$dir/root/libs/$name" ;;
	esac
done
for module in watchdog softdog; do
	file=$(find "$GUEST_PARTS" -name "$module.ko" -o -name "$module.ko.xz")
	case $file in
	'') touch "$dir/root/$module.ko" ;; # part of the kernel
	*.xz) "$busybox" xzcat "$file" >"$dir/root/$module.ko" ;;
	*) cp "$file" "$dir/root/" ;;
	esac
done
(cat "$GUEST_INITRD" && cd "$dir/root" && find . | "$busybox" cpio -o -H newc -R 0:0 2>/dev/null) \
	>"$dir/initrd"

boot() { # STORY
	local rtc=vm
	[ "$1" != suspension ] || rtc=rt # no instructions are counted while it waits for the alarm
	timeout 900 qemu-system-x86_64 -nodefaults -display none -no-reboot -m 384 -accel tcg \
		-icount shift=2,sleep=off -rtc clock=$rtc -serial "file:$dir/guest.log" \
		-kernel "$GUEST_KERNEL" -initrd "$dir/initrd" \
		-append "console=ttyS0 quiet panic=-1 rdinit=/fence LD_LIBRARY_PATH=/libs story=$1" ||
		fail "the guest has not ended"
	tr -d '\r' <"$dir/guest.log" >"$dir/said"
}
said() { grep -F -- "$1" "$dir/said" || fail "no \"$1\" in: $(cat "$dir/said")"; }
said_ms() { # TEXT MIN MAX: the number after the last TEXT
	local ms
	ms=$(said "guest: $1 " | sed -n "s/^guest: $1 \(-\?[0-9]\+\).*/\1/p" | tail -n 1)
	echo "$1 $ms ms"
	((ms >= $2 && ms <= $3)) || fail "not from $2 to $3 ms"
}
was_reset() { said "softdog: Initiating system reboot"; }

orderly() {
	said "/dev/watchdog: No such file or directory; load its driver"
	said "load its driver with nowayout=0"
	said "BLIXARD_WATCHDOG_SEC=soon: must be a number"
	said "/dev/null: not a watchdog"
	[ "$(grep -c 'guest: exit [1-9]' "$dir/said")" = 4 ] || fail "a guard has started"
	said "too late for quick.service"
	said "guarded: active"
	said_ms "expiry: dead" 3000 3200
	said "afterwards: inactive"
	said "the end"
}
dead_guard() {
	was_reset
	said_ms alive 1500 2100
}
stuck_unit() {
	said_ms "cgroup v1: dead" 3000 3200
	was_reset
	said_ms alive 3500 4100
}
suspension() {
	said "gate before: exit 0"
	said_ms dead 0 200
	said "gate after: exit 1"
}

for story in "$@"; do
	echo "-- $story"
	boot "$story"
	"$story"
done
