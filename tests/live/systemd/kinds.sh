#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# This machine's systemd does what the table of the simulator's model says.
#   kinds.sh KINDS PUPPET TABLE
# shellcheck source-path=SCRIPTDIR
BLX_LIVE_DIR=/tmp # /var of the host is another
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../hosts.sh"

trap hosts_down EXIT
[ "$(id -u)" = 0 ] || cannot "hosts in namespaces need root"
net_up 1 || cannot "no network namespaces can be made"
host_boot 1 || cannot "the host does not boot"
read -r _ version _ < <(/lib/systemd/systemd --version)
host_in 1 "$(realpath "$1")" "$(realpath "$3")" "$dir/h1" "$version" "$(realpath "$2")" "$BLIXARD"
