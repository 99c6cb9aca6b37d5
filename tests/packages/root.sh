# SPDX-License-Identifier: Apache-2.0
# Fresh systems, in which scripts build, install and test. They are below build-roots/.
# To be read by a script that runs as root, in the directory of the project.
roots=$PWD/build-roots

# Debian has no package with Ubuntu's keys. The sum vouches for those of Ubuntu's own.
ubuntu_keys() { # MIRROR FILE
	local deb=ubuntu-keyring_2023.11.28.1_all.deb
	local sum=36de43b15853ccae0028e9a767613770c704833f82586f28eb262f0311adb8a8
	curl -sSf -o "$2.deb" "$1/pool/main/u/ubuntu-keyring/$deb" &&
		echo "$sum  $2.deb" | sha256sum --check --quiet &&
		dpkg-deb --fsys-tarfile "$2.deb" |
		tar -xO ./usr/share/keyrings/ubuntu-archive-keyring.gpg >"$2"
}

root_bootstrap() { # SUITE DIR
	local ubuntu=http://archive.ubuntu.com/ubuntu
	local options=(--variant=minbase --include=systemd,dbus)
	case $1 in
	noble)
		ubuntu_keys $ubuntu "$roots/ubuntu.gpg" || return 1
		# All versions of Ubuntu have the same script, of which Debian 12 does not know the new names.
		debootstrap "${options[@]}" --components=main,universe --keyring="$roots/ubuntu.gpg" \
			"$1" "$2" $ubuntu gutsy
		;;
	*)
		# The mirror of this machine, if apt knows one.
		# shellcheck disable=SC2016,SC2046
		debootstrap "${options[@]}" "$1" "$2" \
			$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | head -n 1)
		;;
	esac
}

# root_make DIR [SUITE]: a fresh system, Debian 12 if no other is named. The first of a suite takes
# some minutes, and is kept for the others.
root_make() {
	local suite=${2:-bookworm}
	local base=$roots/base-$suite
	if [ ! -d "$base" ]; then
		mkdir -p "$roots"
		rm -rf "$base.part"
		root_bootstrap "$suite" "$base.part" >"$base.log" || {
			tail "$base.log" >&2
			return 1
		}
		mv "$base.part" "$base"
	fi
	rm -rf "$1"
	cp -a --reflink=auto "$base" "$1"
}

# root_run DIR COMMAND...: runs it inside, in namespaces that end with it. The project is at /src.
# The hosts of the live tests need control groups, and a root that nsenter keeps: chroot gives none.
# Their long links need /dev/net/tun, and their disks loop devices, which debootstrap does not make.
root_run() {
	unshare --mount --pid --fork --kill-child=KILL --propagation private -- /bin/bash -euc '
		root=$1 source=$2
		shift 2
		mount --bind "$root" "$root"
		mount --bind "$root/dev" "$root/dev"
		mkdir -p "$root/dev/net"
		[ ! -c /dev/net/tun ] || [ -c "$root/dev/net/tun" ] || cp -a /dev/net/tun "$root/dev/net/"
		for loop in /dev/loop-control /dev/loop[0-9]*; do
			[ ! -e "$loop" ] || [ -e "$root$loop" ] || cp -a "$loop" "$root/dev/"
		done
		mount --rbind /sys "$root/sys"
		mkdir -p "$root/src"
		mount --bind "$source" "$root/src"
		mount -t proc proc "$root/proc"
		mount -t tmpfs tmpfs "$root/dev/shm"
		mount -t devpts devpts "$root/dev/pts"
		cd "$root"
		pivot_root . mnt
		cd /
		umount -l /mnt
		exec /usr/bin/env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root \
			LANG=C.UTF-8 DEBIAN_FRONTEND=noninteractive "$@"' bash "$1" "$PWD" "${@:2}"
}

root_install() { # DIR PACKAGE...
	root_run "$1" apt-get update -qq
	root_run "$1" apt-get install -y -qq --no-install-recommends "${@:2}" >"$1.log" 2>&1 || {
		tail "$1.log" >&2
		return 1
	}
}

# packages_build DIR [PREFIX...]: builds the Debian packages there, from the files that git knows. The
# output goes to DIR/build.log. It takes what "scripts/deps package" installs. PREFIX runs a command in
# DIR/source, by default on this system.
packages_build() {
	local prefix=("${@:2}")
	[ $# -gt 1 ] || prefix=(env -C "$1/source")
	mkdir -p "$1/source" &&
		git ls-files -z | tar -c --null -T - | tar -x -C "$1/source" &&
		"${prefix[@]}" env DEB_BUILD_OPTIONS="nocheck ${DEB_BUILD_OPTIONS:-}" \
			dpkg-buildpackage -b -us -uc -Pnocheck >"$1/build.log" 2>&1
}

# No system here has a package of ruff, so it gets that of this machine. Otherwise the linters skip.
root_copy_ruff() { # DIR
	local ruff
	ruff=$(PATH=$PWD/build-tools/ruff/bin:$PATH command -v ruff) || return 0
	cp "$ruff" "$1/usr/bin/"
}
