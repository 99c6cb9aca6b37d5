#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# debian-root.sh DIR SUITE SOURCE [PACKAGE,...]: installs that release of Debian in DIR, with the
# packages as "apt install" leaves them: by default nginx, Redis and PostgreSQL. SOURCE is a line of
# sources.list. The hosts of debian/hosts.sh boot the system. Needs root.
set -euo pipefail
root=$(realpath -m -- "${1:?the directory for the new system}")
suite=${2:?the release of Debian, such as bookworm}
source=${3:?a line of sources.list}
packages=${4:-nginx,redis-server,postgresql}

if [ -e "$root" ]; then
	echo "cannot install Debian in $root: it exists; remove it first" >&2
	exit 1
fi
new=$root.new
rm -rf --one-file-system "${new:?}"
mkdir -p "$new"
# mmdebstrap starts no server. What it mounts or leaves running ends with the namespaces.
unshare --mount --pid --fork --kill-child --mount-proc \
	mmdebstrap --mode=root --variant=minbase --dpkgopt=force-unsafe-io \
	--include="systemd,systemd-sysv,dbus,procps,iproute2,$packages" \
	"$suite" "$new" "$source" </dev/null &>"$new.log" || {
	tail "$new.log" >&2
	echo "cannot install Debian in $root: mmdebstrap has failed; see $new.log" >&2
	exit 1
}
rm "$new/etc/dpkg/dpkg.cfg.d/99mmdebstrap" "$new.log"
mv "$new" "$root"
