# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# What the guests boot. Each function fills the empty folder that is its first argument.
# To be read after tests/packages/root.sh.

# make_system DIR PACKAGE...: Debian 12 in DIR/root, and its kernel as DIR/kernel and DIR/initrd.
make_system() {
	local root=$1/root packages=(systemd systemd-sysv dbus udev kmod iproute2 procps busybox-static "${@:2}")
	# What mmdebstrap mounts or leaves running ends with the namespaces.
	# shellcheck disable=SC2016,SC2046 # the mirror of this machine, if apt knows one
	unshare --mount --pid --fork --kill-child --mount-proc \
		mmdebstrap --quiet --mode=root --variant=apt --dpkgopt=force-unsafe-io \
		--include="${packages[*]}" bookworm "$root" \
		$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | head -n 1) </dev/null
	# Units cost seconds at each emulated boot. A scenario enables those that it needs.
	rm -rf "$root"/etc/systemd/system/*.wants
	unpack_kernel "$1"
	make_initrd "$1"
}

# The kernel is only unpacked, because its package would build a large initramfs.
unpack_kernel() { # DIR
	local version
	version=$(apt-cache depends linux-image-amd64 | sed -n 's/.*Depends: linux-image-//p')
	(cd "$1" && apt-get download -qq -o APT::Sandbox::User=root "linux-image-$version")
	dpkg-deb --fsys-tarfile "$1"/linux-image-*.deb | tar -x -C "$1/root" --keep-directory-symlink \
		--exclude=kernel/{sound,drivers/{gpu,media,infiniband,net/ethernet,net/wireless,scsi,usb}}
	rm "$1"/linux-image-*.deb
	chroot "$1/root" depmod "$version"
	# QEMU boots the ELF file inside directly. An emulated CPU would take seconds to decompress it.
	python3 -c 'import lzma, sys
image = sys.stdin.buffer.read()
sys.stdout.buffer.write(lzma.LZMADecompressor().decompress(image[image.index(b"\xfd7zXZ\0\0"):]))' \
		<"$1/root/boot/vmlinuz-$version" >"$1/kernel"
}

make_initrd() { # DIR
	local root=$1/root tree=$1/initrd.d module
	mkdir -p "$tree"/{bin,dev,modules,root}
	cp "$root/bin/busybox" "$tree/bin/"
	cp tests/machines/guest/init "$tree/"
	chroot "$root" modprobe --set-version "$(ls "$root/lib/modules")" --show-depends --all \
		virtio_pci virtio_blk virtio_net virtio_rng crc32c_generic ext4 i6300esb |
		awk '$1 == "insmod" && !seen[$2]++ && $2 !~ /intel/ { print $2 }' >"$tree/order"
	while read -r module; do cp "$root$module" "$tree/modules/"; done <"$tree/order"
	(cd "$tree" && find . | bin/busybox cpio -o -H newc -R 0:0 2>/dev/null) >"$1/initrd"
	rm -r "$tree"
}

make_packages() { # DIR
	packages_build "$1" || {
		tail "$1/build.log" >&2
		return 1
	}
	rm -rf "$1/source" "$1"/*-dbgsym_* "$1"/libblixard-{dev,sim0}_*
}

# make_image DIR SYSTEM PACKAGES: DIR/root.img, a copy of that system with those packages.
make_image() {
	local root=$1/root program
	cp -a --reflink=auto "$2/root" "$root"
	mkdir "$root/packages"
	cp "$3"/*.deb "$root/packages/"
	# shellcheck disable=SC2046 # the names have no blanks
	root_install "$root" $(cd "$root" && echo ./packages/*.deb)
	rm -rf "$root"/{packages,var/lib/apt/lists/*,var/cache/apt/*,etc/hostname,etc/resolv.conf}
	for program in agent answer; do
		cc -O2 -Wall -D_GNU_SOURCE -o "$root/usr/local/bin/rig-$program" "tests/machines/guest/$program.c"
	done
	configure_system "$root"
	mke2fs -q -t ext4 -m 0 -E lazy_itable_init=0 -d "$root" "$1/root.img" 4G >/dev/null
	rm -rf --one-file-system "$root"
}

configure_system() { # ROOT
	local units=$1/etc/systemd/system
	: >"$1/etc/machine-id" # each guest gets its own, by the kernel's command line
	printf '127.0.0.1 localhost\n10.0.0.1 n1\n10.0.0.2 n2\n10.0.0.3 n3\n' >"$1/etc/hosts"
	cp tests/machines/guest/rig-agent.service "$units/"
	# Only disks and links need their udev events.
	mkdir "$units/systemd-udev-trigger.service.d"
	printf '[Service]\nExecStart=\nExecStart=udevadm trigger --action=add -s block -s net\n' \
		>"$units/systemd-udev-trigger.service.d/rig.conf"
	systemctl --quiet --root="$1" enable rig-agent.service remote-fs.target
	systemctl --quiet --root="$1" set-default multi-user.target
	systemctl --quiet --root="$1" mask getty.target timers.target modprobe@.service \
		systemd-{binfmt,logind,random-seed,update-utmp,update-utmp-runlevel}.service \
		systemd-ask-password-{console,wall}.path proc-sys-fs-binfmt_misc.automount \
		{dev-hugepages,dev-mqueue,sys-kernel-debug,sys-kernel-tracing}.mount
	# Generators took a quarter of a boot, and run again at each reload.
	find "$1/lib/systemd/system-generators" -type f ! -name 'blixard-*' ! -name '*-fstab-*' -delete
	find "$1/lib/udev/rules.d" -type f ! -name '*-default.*' ! -name '*-systemd.*' ! -name '*drbd*' -delete
	printf 'ReadKMsg=no\n' >>"$1/etc/systemd/journald.conf"
	touch "$1"/{etc,var}/.updated # or the first boot would rebuild caches
}
