# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154 # dir is of lib.sh
# To be read after hosts.sh.

# The hosts of the rig boot with a private /run, where a unit would not see its credentials.
eval "plain_$(declare -f host_unit)"
host_unit() { # I
	local units=$dir/h$1/units
	plain_host_unit "$1"
	mkdir -p "$units/sysinit.target.wants"
	printf '%s\n' '[Unit]' DefaultDependencies=no Before=sysinit.target '[Service]' Type=oneshot \
		'ExecStart=mount --make-rshared /run' >"$units/share.service"
	ln -s ../share.service "$units/sysinit.target.wants/"
}
