#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# disk.sh BENCH_DISK DIRECTORY MS: mounts a new file system at a new DIRECTORY, and reads the orders
# freeze, thaw, slow (each sync takes MS) and fast. It prints a line when it is ready for an order.
#
# It thaws and removes the file system when its input ends. So nothing stays frozen, even if the bench is killed.
set -euo pipefail
program=$1 dir=$2 slow_ms=$3 image=$2.img server=

remove() {
	set +e
	trap '' TERM INT HUP PIPE
	[ -z "$server" ] || kill -USR2 "$server"
	if mountpoint -q "$dir"; then
		fsfreeze --unfreeze "$dir" 2>/dev/null
		umount --lazy "$dir" # the members of a killed bench still use it
	fi
	[ -z "$server" ] || umount --lazy "$image"
	rm -df "$image" "$dir"
}

mkdir "$dir"
trap remove EXIT
truncate --size 16G "$image"
# Without a journal, each sync is one flush of the device. With one, it is up to two, depending on how a store writes.
mkfs.ext4 -q -O ^has_journal -T largefile -E nodiscard "$image"
read -r _ < <(exec "$program" "$image" "$slow_ms")
server=$!
mount -t ext4 -o loop,noinit_itable "$image" "$dir"
while echo ready && read -r order; do
	case $order in
	freeze) fsfreeze --freeze "$dir" ;;
	thaw) fsfreeze --unfreeze "$dir" ;;
	slow) kill -USR1 "$server" ;;
	fast) kill -USR2 "$server" ;;
	*) exit 2 ;;
	esac
done
