# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154 # dir is of lib.sh, and debian of hosts.sh
# Hosts of ../live/debian/hosts.sh that get blixard by dpkg. To be read after that file.

# One package with the programs and libraries of a build. debhelper writes its maintainer scripts, by
# the rules in SOURCE/debian.
package_make() { # NAME VERSION SOURCE BUILD
	local top=$dir/package-$1 file library http
	local root=$top/debian/blixard
	mkdir "$top"
	cp -r "$3/debian" "$top/"
	# The real package depends on it. The library loads it on demand, so ldd does not name it.
	http=$(PATH=$PATH:/sbin ldconfig -p | awk '$1 == "libmicrohttpd.so.12" && !seen++ { print $NF }')
	for file in "$4"/{cli,daemons/*}/blixard{,-gate,-guard,-agentd,-helper}; do
		[ -e "$file" ] || continue
		case $file in
		*/blixard | */blixard-gate | */blixard-guard) install -D -t "$root/usr/bin" "$file" ;;
		*) install -CD -t "$root/usr/sbin" "$file" ;;
		esac
		for library in $http $(ldd "$file" ${http:+"$http"} | awk '$2 == "=>" { print $3 }'); do
			[ -e "$debian$library" ] || [ -e "$root/usr/lib/${library##*/}" ] || install -D -t "$root/usr/lib" "$library"
		done
	done
	install -D -m 644 -t "$root/lib/systemd/system" "$3"/data/*.{service,socket}
	# The build may have another prefix.
	grep -qx 'prefix=/usr' "$4"/meson-private/libblixard.pc ||
		sed -i 's|^ExecStart=.*|& --guard /usr/bin/blixard|' "$root/lib/systemd/system/blixard-agentd.service"
	if [ -e "$3/data/blixard-data.socket" ]; then
		mkdir "$root/lib/systemd/system/sockets.target.wants"
		ln -s ../blixard-data.socket "$root/lib/systemd/system/sockets.target.wants/"
	fi
	[ ! -e "$3/data/blixard-generator" ] || install -D -t "$root/lib/systemd/system-generators" "$3/data/blixard-generator"
	install -D -m 644 "$3/data/blixard.sysusers" "$root/usr/lib/sysusers.d/blixard.conf"
	install -D -m 644 "$3/data/blixard.tmpfiles" "$root/usr/lib/tmpfiles.d/blixard.conf"
	install -D -m 644 -t "$root/etc" "$3/data/blixard.conf"
	install -D -m 644 -t "$root/usr/share/doc/blixard/examples" "$3/data/blixard.units"
	(
		cd "$top" && export DH_OPTIONS=-pblixard &&
			dh_installsysusers && dh_installtmpfiles && debian/rules override_dh_installsystemd && dh_installdeb &&
			printf '%s\n' 'Package: blixard' "Version: $2" 'Architecture: all' 'Maintainer: nobody' \
				'Description: for a test' >"$root/DEBIAN/control" &&
			dpkg-deb -Znone --build "$root" "$dir/shared/$1.deb"
	) &>"$dir/package.out" || fail "the package $1 cannot be made: $(<"$dir/package.out")"
	rm -r "$top"
}

package_install() { # I NAME
	host_in "$1" dpkg --force-confold --install "/srv/shared/$2.deb" &>"$dir/dpkg.out" ||
		fail "dpkg on n$1: $(<"$dir/dpkg.out")"
}

# At its first boot a host gets the package "old", and adds its own lines to that package's files.
host_unit() { debian_configure "$1"; }
host_install() {
	host_in "$1" mv /etc/blixard.conf /etc/blixard.units /root/
	package_install "$1" old
	host_in "$1" sh -ec 'cat /root/blixard.conf >>/etc/blixard.conf
		cat /usr/share/doc/blixard/examples/blixard.units /root/blixard.units >/etc/blixard.units'
}
