#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Runs the machine. "blixard vm create" wrote this file; the working directory is the machine's.
set -euo pipefail
runner=$(dirname "$(readlink -f "$0")")/..
own=$runner/share/blixard

# stored KEY PATTERN: the value that the cluster has stored, if it matches.
stored() { [ ! -f blixard-addresses ] || sed -n "/^$1=\\($2\\)\$/{s//\\1/p;q}" blixard-addresses; }

padded_memory() { :; }
append="console=ttyS0 reboot=t panic=-1 blixard.epoch=${BLIXARD_EPOCH:-0}"
if grep -qwE 'vmx|svm' /proc/cpuinfo && [ -w /dev/kvm ]; then
	args=(-accel kvm -cpu host,+x2apic,-sgx)
else
	# The guest has no timer by which it could measure its clock, or check it.
	args=(-accel tcg,tb-size=32 -cpu qemu64,+rdrand)
	mhz=$(sed -n '/^cpu MHz[^0-9]*\([0-9]*\).*/{s//\1/p;q}' /proc/cpuinfo)
	append+=" tsc=reliable no_timer_check tsc_early_khz=${mhz:-2000}000"
	# The emulation of QEMU 7.2 loses writes of a guest during a live migration if the size of
	# its memory is a multiple of 64 pages. This later -m adds two pages.
	padded_memory() { echo "-m $(($1 * 1024 + 8))K"; }
fi

i=0
while read -r kind mac tap _; do
	given=$(stored "mac$i" '[0-9a-fA-F:]\{17\}')
	address=$(stored "address$i" '[0-9a-fA-F:./]\{2,49\}')
	[ "$kind" = user ] || kind=tap,ifname=$tap,script=no,downscript=no
	args+=(-netdev "$kind,id=net$i" -device "virtio-net-device,netdev=net$i,mac=${given:-$mac}")
	append+=${address:+ blixard.address$i=$address}
	i=$((i + 1))
done <"$own/networks"

cid=$(stored vsock_cid '[1-9][0-9]*')
if [ -n "$cid" ] && [ -w /dev/vhost-vsock ]; then
	args+=(-device "vhost-vsock-device,guest-cid=$cid")
elif [ -n "$cid" ]; then
	echo "the guest gets no vsock: /dev/vhost-vsock is not writable; load vhost_vsock" >&2
fi

read -r -a incoming <<<"$("$runner/bin/blixard-incoming")"

# The guest may say only that it is ready. One that arrives by migration has said so elsewhere.
tell_ready() { [ -z "${NOTIFY_SOCKET:-}" ] || systemd-notify --ready || true; }
if [ -e "$own/notify" ]; then
	exec 4> >(
		[ ${#incoming[@]} -eq 0 ] || tell_ready
		while read -r -n 256 line; do [ "$line" != READY=1 ] || tell_ready; done
	)
	args+=(-device virtio-serial-device -chardev file,id=notify,path=/dev/fd/4,append=on
		-device virtserialport,chardev=notify,name=io.systemd.notify)
fi

# QEMU opens the log of the console by its path. That works for a pipe, not for the journal.
# The reader ends with QEMU. The SIGTERM of a stop would cost the last lines of the guest.
exec 3> >(trap '' TERM && exec cat)

# blixard-helper reads this command line.
exec qemu-system-x86_64 -nodefaults -no-user-config -no-reboot -display none -sandbox on \
	-M microvm,acpi=on,pcie=off,pic=off,pit=off,rtc=on,usb=off "${args[@]}" "${incoming[@]}" \
	-kernel "$own/kernel" -initrd "$own/initrd" -append "$append $(<"$own/append")" \
	-qmp unix:qmp.sock,server=on,wait=off -serial chardev:console \
	-chardev socket,id=console,path=console.sock,server=on,wait=off,logfile=/dev/fd/3,logappend=on \
	-device i8042 -device virtio-rng-device -device virtio-balloon-device,deflate-on-oom=on \
