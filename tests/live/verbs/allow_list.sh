#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The doctor names the allow list that keeps a host from gating a unit, and its remedy works.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/live/hosts.sh
. "$(dirname "$0")/../hosts.sh"
# shellcheck source=tests/live/installed.sh
. "$(dirname "$0")/../installed.sh"

host_unit() { # I
	installed_unit "$1"
	printf '[Service]\nExecStart=/bin/sleep infinity\n' >"$dir/h$1/units/web.service"
}
host_boot() { # I
	if [ "$1" = 3 ]; then echo "unit other.service"; else echo "unit web.service"; fi >"$dir/units.list"
	installed_boot "$1" election-timeout-ms=500
}
# shellcheck disable=SC2119 # host_boot has the settings
hosts_up
b() { host_on 1 --timeout 60s "$@"; }
until_true 20 b kv get /:config/version

expect 0 "" b svc define web
expect 0 "" b svc start web --node n1 --force --wait
diagnosed "the allow list of n3 forbids web.service" b
echo "unit web.service" | host_in 3 tee -a /etc/blixard.units >/dev/null
is_gated() { [[ $(b doctor) != *drop-in* ]]; }
until_true 20 is_gated
