#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A guest gets its shutdown before it has sent READY=1, although systemd skips ExecStop= until then.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/live/vm_hosts.sh
. "$(dirname "$0")/vm_hosts.sh"

# Its guest never reports readiness, and it leaves a daemon in the unit.
install_runner() { # NAME HYPERVISOR
	runner=$("$rig/../../helper/mock_runners.py" "$dir/store" "$1" "$2")
	mkdir "$runner/share/blixard"
	: >"$runner/share/blixard/notify"
	sed -i '/^set -eou/a setsid -f sleep infinity' "$runner-parts/microvm-run"
	expect 0 "" host_in 1 "$BLIXARD" vm import-runner "$runner"
}
unit() { host_in 1 systemctl "${@:2}" "microvm@$1.service"; }
unit_is() { [[ $(unit "$1" show -P ActiveState) =~ ^($2)$ ]]; }
has_logged() { [ "$(host_in 1 journalctl -o cat -u "microvm@$1.service" | grep -c "$2")" = "$3" ]; } # NAME TEXT COUNT
has_ended_well() { unit_is "$1" inactive || fail "$1 has not ended well: $(unit "$1" show -p ActiveState,Result)"; }

# shellcheck disable=SC2119 # the members need no arguments
hosts_up_quick
microvm_kvm 1
install_runner web cloud-hypervisor

echo "-- systemctl restart and stop"
unit web start --no-block
until_true 30 has_logged web 'guest: boots' 1
unit web restart --no-block
until_true 30 has_logged web 'guest: boots' 2
until_true 10 has_logged web 'guest: has shut down' 1
unit_is web activating || fail "web is not starting"
unit web stop
until_true 10 has_logged web 'guest: has shut down' 2
has_ended_well web

echo "-- the unit of a guest that is ready also ends its daemon"
install_runner ready cloud-hypervisor
rm "$runner/share/blixard/notify"
unit ready start
until_true 30 has_logged ready 'guest: boots' 1
unit ready stop
until_true 10 has_logged ready 'guest: has shut down' 1
has_ended_well ready

echo "-- at a lost lease, one guest shuts down, and one that is deaf is killed"
install_runner deaf crosvm
printf '#!/bin/sh\necho asked\n' >"$runner-parts/microvm-shutdown"
for name in web deaf; do
	expect 0 "" vm import $name --stop-timeout 8s
	expect 0 "" vm start $name --node n1
done
until_true 60 has_logged web 'guest: boots' 3
is_sleeping() { [ "$(host_in 1 cat "/proc/$(unit deaf show -P MainPID)/comm")" = sleep ]; }
until_true 60 is_sleeping
net_cut 1
until_true 40 unit_is web 'inactive|failed'
until_true 10 has_logged web 'guest: has shut down' 3
has_ended_well web
until_true 40 unit_is deaf 'inactive|failed'
! has_logged deaf asked 0 || fail "the deaf guest was not asked"
