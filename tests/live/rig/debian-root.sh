#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# debian-root.sh DIR: installs this machine's release of Debian in DIR, with nginx, Redis and
# PostgreSQL as "apt install" leaves them. The hosts of debian/hosts.sh boot it. Needs root.
set -euo pipefail
root=$(realpath -m -- "${1:?the directory for the new system}")
cd "$(dirname "$0")/../../.."
# shellcheck source=tests/packages/root.sh
. tests/packages/root.sh

if [ -e "$root" ]; then
	echo "cannot install Debian in $root: it exists; remove it first" >&2
	exit 1
fi
new=$root.new
rm -rf --one-file-system "${new:?}"
mkdir -p "$new"
root_bootstrap "$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)" "$new" >"$new.log" || {
	tail "$new.log" >&2
	exit 1
}

# The installation shares the network of this machine, so it must start no server. Nor need it sync.
printf '#!/bin/sh\nexit 101\n' >"$new/usr/sbin/policy-rc.d"
chmod 755 "$new/usr/sbin/policy-rc.d"
echo force-unsafe-io >"$new/etc/dpkg/dpkg.cfg.d/unsafe-io"
root_install "$new" systemd-sysv procps iproute2 nginx redis-server postgresql
root_run "$new" apt-get clean
rm "$new/usr/sbin/policy-rc.d" "$new/etc/dpkg/dpkg.cfg.d/unsafe-io" "$new.log"
mv "$new" "$root"
