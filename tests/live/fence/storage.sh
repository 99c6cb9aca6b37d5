# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154 # dir is of lib.sh
# The storage of the hosts that reset themselves, which are n1 and n2. To be read after hosts.sh.
#
#   $dir/shared  the file server
#   $dir/trap    a file system that the test freezes: a write to it plays one that hangs on NFS
#
# A host is reset unless its writers end and its shared file system is synced within a second or so.
# So both are in memory, where neither waits for what the rest of this machine has written.

thaw() { fsfreeze --unfreeze "$dir/trap" 2>/dev/null || true; }
# A host cannot end while one of its processes hangs.
finish() {
	thaw
	umount --lazy "$dir/trap" "$dir/shared" || true
	hosts_down
}

storage_up() {
	local i
	[ "$(id -u)" = 0 ] || cannot "hosts in namespaces need root"
	trap finish EXIT
	mkdir -p "$dir/shared" "$dir/trap"
	mount -t tmpfs -o mode=777 tmpfs "$dir/shared"
	truncate -s 8M "$dir/shared/trap.img"
	mkfs.ext4 -q "$dir/shared/trap.img"
	mount -o loop "$dir/shared/trap.img" "$dir/trap" || cannot "no loop device can be mounted"
	for i in 1 2; do
		printf '%s\n' '[Service]' Environment=BLIXARD_RESET=namespace |
			install -D -m 644 /dev/stdin "$dir/h$i/units/blixard-guard.service.d/reset.conf"
	done
}

is_stuck() { host_pids "$1" | xargs ps -o stat=,comm= -p | grep -q "^D.* $2\$"; } # I PROGRAM
get_stuck() { # I PROGRAM: that writes to the trap
	fsfreeze --freeze "$dir/trap"
	until_true 10 is_stuck "$@"
}
