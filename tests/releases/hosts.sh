# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Boots three hosts with the release that the script's argument names. Each has the unit s1.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
live=$(dirname "$0")/../live
# shellcheck source=tests/live/lib.sh
. "$live/lib.sh"
# shellcheck source=tests/live/hosts.sh
. "$live/hosts.sh"
: "${BEAT:?the path of the beat program}"
# Meson points it at this build's library, which the other command would load instead of its own.
unset LD_LIBRARY_PATH
other=${BLIXARD_OTHER:-$("$(dirname "$0")/build.sh" "${1:?the commit of a release}")}
new=$BLIXARD

# A package replaces the command at its path, under the running member and guard. So does this.
install_on() { ln -sfn "$2" "$dir/h$1/blixard"; } # I COMMAND
unit_on() { # I
	BLIXARD=$dir/h$1/blixard host_unit "$1" --election-timeout-ms 500 --guard "$dir/h$1/blixard"
}
BLIXARD=$other hosts_up --election-timeout-ms 500
for i in 1 2 3; do
	install_on "$i" "$other"
	unit_on "$i"
	touch "$dir/s1.beats"
	printf '[Service]\nType=notify\nExecStart=%s %s\n' "$BEAT" "$dir/s1.beats" >"$dir/h$i/units/s1.service"
	host_in "$i" systemctl daemon-reload
	host_in "$i" systemctl restart blixard.service
	host_ready "$i"
done
old_on() { BLIXARD=$other host_on 1 --timeout 60s "$@"; }
upgrade() { # I
	install_on "$1" "$new"
	host_in "$1" systemctl restart blixard.service
	host_ready "$1"
}
version() { host_on 1 --timeout 20s kv get --consistent /:config/version; }
version_is() { [ "$(version)" = "$1" ]; }
await_version() { until_true 30 version_is "$(host_on 1 cluster status -o json | jq '.members[0].format')"; }
