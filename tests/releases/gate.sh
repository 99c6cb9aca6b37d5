#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# One host goes from a release without blixard-gate to this build and back, one daemon at a time.
# Nothing restarts, and no start by hand passes the gate. Argument: the release.
# shellcheck source-path=SCRIPTDIR
BLX_LIVE_DIR=/tmp
here=$(dirname "$0")
new=$BLIXARD new_agentd=$AGENTD
BLIXARD=$("$here/build.sh" "$1") || exit
old=$BLIXARD old_agentd=${BLIXARD%/cli/*}/daemons/agentd/blixard-agentd
. "$here/../live/lib.sh"
. "$here/../live/hosts.sh"
. "$here/../live/installed.sh"

bin=$dir/bin
printf '%s\n' 'unit here.service' 'unit there.service' 'unit cmd.service' 'command /bin/*' >"$dir/units.list"
install_release() { # COMMAND AGENTD
	ln -sf "$1" "$bin/blixard"
	ln -sf "$2" "$bin/blixard-agentd"
	rm -f "$bin/blixard-gate"
	[ ! -e "$1-gate" ] || ln -s "$1-gate" "$bin/blixard-gate"
}
host_unit() {
	local name
	if [ "$1" = 1 ]; then
		BLIXARD=$bin/blixard AGENTD=$bin/blixard-agentd installed_unit 1
	else
		AGENTD=$old_agentd installed_unit "$1"
	fi
	for name in here there; do
		printf '[Service]\nExecStart=/bin/sleep infinity\n' >"$dir/h$1/units/$name.service"
	done
}
host_boot() { installed_boot "$1"; }
svc() { host_on 2 --timeout 60s svc "$@"; }
runs() { host_in 1 systemctl show -p MainPID,InvocationID here.service cmd.service; }
has_gate() { [[ $(host_in 1 systemctl show -P ExecCondition there.service) == *"path=$bin/$1 "* ]]; }
restart() { host_in 1 systemctl restart "$1" && host_back 1; }
# A permit alone must not do: systemd 254 and later test none at an automatic restart.
is_undisturbed() { # WHEN
	local permit
	permit=$(sed -n 's/^ConditionPathExists=//p' "$dir/h1/units/there.service.d/zz-blixard.conf")
	host_in 1 sh -c "touch $permit; systemctl start there.service; rm -f $permit"
	! host_in 1 systemctl is-active -q there.service || fail "a second copy has started $1"
	[ "$(runs)" = "$before" ] || fail "services have other processes $1"
}

mkdir "$bin"
install_release "$old" "$old_agentd"
# shellcheck disable=SC2119 # the members need no arguments
hosts_up
svc define here
svc define there
svc define cmd -- /bin/sleep infinity
for start in "here --node n1" "cmd --node n1" "there --node n2"; do
	# shellcheck disable=SC2086 # words
	expect 0 "" svc start $start --wait
done
until_true 30 has_gate blixard
before=$(runs)

echo "-- a new member with the old blixard-agentd, and then the new one"
install_release "$new" "$new_agentd"
restart blixard.service
is_undisturbed "with a new member"
restart blixard-agentd.service
until_true 30 has_gate blixard-gate
is_undisturbed "after the upgrade"
expect 0 "" svc restart cmd --wait
before=$(runs)

echo "-- the downgrade removes the program, and the old member meets the new blixard-agentd"
install_release "$old" "$old_agentd"
is_undisturbed "without blixard-gate"
restart blixard.service
is_undisturbed "with an old member"
restart blixard-agentd.service
until_true 30 has_gate blixard
is_undisturbed "after the downgrade"

echo "-- the old release starts what the new one has gated"
for name in here cmd; do expect 0 "Running on n1" svc restart $name --wait; done
expect 0 "Running on n1" svc migrate there --to n1 --wait
