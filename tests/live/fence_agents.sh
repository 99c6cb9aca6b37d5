#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Fence agents on real systemds, through blixard-agentd: the agent of rig/pdu.sh, which powers a host
# off, and Debian's fence_dummy, which only writes a file of this test.
# shellcheck source-path=SCRIPTDIR
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"
. "$(dirname "$0")/installed.sh"
. "$(dirname "$0")/rig/pdu.sh"

debian=$(realpath -m "$rig/../../../build-tools/fence-agents")
[ -d "$debian" ] || cannot "there are no fence agents in $debian: run scripts/deps"
cat >"$dir/fence_dummy" <<-SCRIPT
	#!/bin/sh
	export PYTHONPATH=$debian/usr/share/fence:$debian/usr/lib/python3/dist-packages
	exec /usr/bin/python3 -B $debian/usr/sbin/fence_dummy
SCRIPT
sed s/fence_dummy/fence_ipmilan/ "$dir/fence_dummy" >"$dir/fence_ipmilan"
chmod 755 "$dir"/fence_{dummy,ipmilan}
cat >"$dir/units.list" <<-LIST
	unit db.service
	command /bin/sleep unit=db.service
	command $dir/fence_dummy user=nobody unit=blixard-fence.service
	command $dir/fence_ipmilan user=nobody unit=blixard-fence.service
	command $dir/pdu/fence_rig user=nobody unit=blixard-fence.service
LIST
"$BLIXARD" secret keygen "$dir/key" &>/dev/null
host_unit() { installed_unit "$1"; }
host_boot() {
	installed_boot "$1" election-timeout-ms=300 &&
		host_in "$1" install -m 600 "$dir/key" /etc/blixard.key &&
		host_in "$1" systemctl start systemd-journald-dev-log.socket systemd-journald.service
}
# shellcheck disable=SC2119 # the members take their options from a file
hosts_up_quick
password=hunter-$RANDOM-$RANDOM
pdu_up "$dir/pdu" "$password"

# The leader's host is the first to be cut off.
a=$(number "$(host_on 1 cluster status -o json | jq -er .leader)")
b=$((a % 3 + 1))
c=$((b % 3 + 1))
blx() { host_on "$c" --timeout 30s "$@"; }
fencing_is() { # I STATE [DETAIL]
	blx node show "n$1" -o json |
		jq -e --arg state "$2" --arg detail "${3:-}" \
			'.fencing | (.state // "Untested") == $state and (.detail // "" | contains($detail))'
}
tested() { # I STATE DETAIL FIELD=VALUE...
	blx node set "n$1" "${@:4}"
	soon 30 fencing_is "${@:1:3}" || fail "not $2 \"$3\": $(blx node show "n$1" -o json | jq .fencing)"
}
has_no_cut() { ! grep -q ^off "$dir/pdu/log" || fail "$1: a host was powered off"; }

echo "-- a test says what is wrong, and cuts no power"
expect 2 "cuts a host's power" blx node set "n$a" fence_agent=/usr/sbin/fence_scsi
expect 2 "use fence_secret" blx node set "n$a" fence_options=password=plain
tested "$a" TestFailed 'add the line "command /bin/true unit=blixard-fence.service"' fence_agent=/bin/true
tested "$a" TestFailed "there is no secret pdu" \
	fence_agent="$dir/pdu/fence_rig" fence_options="plug=$a" fence_secret=pdu
blx secret use-key "$dir/key"
echo "$password" | blx secret put pdu
tested "$a" TestFailed "says that the host is off; see there: journalctl -u 'blixard-fence-*'" fence_options=plug=9
diagnosed "the fence agent of n$a is not used" blx
tested "$a" Ready "" fence_options="plug=$a"
diagnosed "as the fence agent of n$a, but does not know that agent" blx
tested "$b" TestFailed "n$a has the same agent and options" \
	fence_agent="$dir/pdu/fence_rig" fence_options="plug=$a" fence_secret=pdu
tested "$b" TestFailed "does not cut the power" fence_agent=/usr/sbin/fence_compute
tested "$b" TestFailed "install the package ipmitool" \
	fence_agent="$dir/fence_ipmilan" fence_options="ip=127.0.0.1,ipmitool_path=$dir/absent"
mkdir -m 777 "$dir/dummy"
install -m 666 <(printf on) "$dir/dummy/power"
tested "$b" Ready "" fence_agent="$dir/fence_dummy" fence_options="status_file=$dir/dummy/power"
diagnosed "n$b is fence_dummy, which cuts no power" blx
has_no_cut "a test"

echo "-- a file has the same fields"
apply() { blx apply "${@:2}" <(echo "$1"); }
blx dump >"$dir/dump.yaml"
expect 0 "fence_secret: pdu" cat "$dir/dump.yaml"
blx apply --prune "$dir/dump.yaml"
fencing_is "$a" Ready || fail "an unchanged agent is tested again"
expect 2 "node n$c: " apply "nodes: {n$c: {fence_options: {action: 'on'}}}"
expect 2 'unknown field "cpu"' apply "nodes: {n$c: {cpu: 1}}"
expect 4 "there is no node n9" apply "nodes: {n9: {fence_agent: /bin/true}}"
expect 0 "~ node n$c" apply "nodes: {n$c: {fence_agent: $dir/pdu/fence_rig, fence_options: {plug: $c}, fence_secret: pdu}}"
until_true 30 fencing_is "$c" Ready
expect 0 "~ node n$c" blx apply --prune "$dir/dump.yaml"
fencing_is "$c" Untested || fail "--prune has left the agent of n$c"

echo "-- a member that stops is not fenced"
blx svc define db --without-quorum stay --stop-timeout 300ms --not-on "n$c" -- /bin/sleep infinity
blx svc start db --node "n$a" --wait
has_waiver() { [ "$(field "$c" db waiver)" = InEffect ]; }
until_true 20 has_waiver
host_in "$a" systemctl stop blixard.service
is_waiting() { [ "$(field "$c" db reason)" = NodeSilent ]; }
until_true 30 is_waiting
has_no_cut "a stopped member"
host_in "$a" systemctl start blixard.service
host_back "$a"

echo "-- a host that is cut off is powered off, and its service that stays moves"
until_true 30 blx cluster transfer "n$a"
net_cut "$a"
until_true 30 svc_runs "$c" db "n$b"
[ ! -e "$dir/h$a/init" ] || fail "db runs on n$b, but n$a is on"
expect 0 "powered off by its fence agent" blx node ls
diagnosed "its fence agent has powered it off" blx
grep -q "node n$a is off, as its fence agent has confirmed" "$dir/h$c.log" || fail "the log lacks it"

echo "-- it comes back by itself"
net_mend "$a"
host_boot "$a"
host_back "$a"
until_true 30 fencing_is "$a" Ready
until_true 20 has_waiver

echo "-- a host that is off already may be a saved guest, so its service waits"
printf off >"$dir/dummy/power"
net_cut "$b"
until_true 30 fencing_is "$b" OffFailed "may resume"
[ "$(field "$c" db owner)" = "n$b" ] || fail "db has left a host that may resume"
net_mend "$b"
host_back "$b"
printf on >"$dir/dummy/power"
tested "$b" Ready "" fence_agent="$dir/fence_dummy"

echo "-- fence_dummy confirms a power-off, and the host refutes that"
net_cut "$b"
until_true 30 svc_runs "$c" db "n$a"
[ "$(<"$dir/dummy/power")" = off ] || fail "fence_dummy has not switched off"
net_mend "$b"
until_true 60 fencing_is "$b" Refuted
diagnosed "n$b ran on after its fence agent had confirmed a power-off" blx

echo "-- the password is in no file or journal, although fence_dummy prints it as an unknown option"
if grep -rlsF -D skip -- "$password" "$dir"; then fail "these files have the password"; fi
echo OK
