#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Counts the reloads of real systemd, while a shell loop defines and starts services.
#   reloads.sh [SERVICES [SECONDS_PER_RELOAD [unloaded|loaded]]]
# "loaded": another unit refers to each unit, so that systemd keeps it loaded like an enabled one.
# shellcheck source-path=SCRIPTDIR
count=${1:-30} cost=${2:-0} kind=${3:-loaded}
BLX_LIVE_DIR=/tmp
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../hosts.sh"
. "$(dirname "$0")/../installed.sh"
. "$(dirname "$0")/../rig/faults.sh"

echo 'unit app*.service' >"$dir/units.list"
host_unit() {
	installed_unit "$1"
	fault_units "$1" "$count"
	printf '[Unit]\nAfter=%s\n' "$(seq -f app%g.service -s ' ' "$count")" >"$dir/h$1/units/keep.target"
}
host_boot() { installed_boot "$1"; }
runs() { [ "$(app_copies 1 | wc -l)" = "$1" ]; }
is_gated() { # I
	[ "$(seq -f app%g.service "$count" | host_in "$1" xargs systemctl show -p BindsTo |
		grep -c blixard-guard)" = "$count" ]
}
# check WHAT MOST: since the last check, no host has reloaded more often.
check() {
	local i
	for i in 1 2 3; do until_true 100 is_gated "$i"; done
	sleep 3 # no reload may follow; all gates are loaded
	echo "reloads for $1: n1 $(reloads 1), n2 $(reloads 2), n3 $(reloads 3)"
	for i in 1 2 3; do
		[ "$(reloads "$i")" -le "$2" ] || fail "n$i reloaded more than $2 times for $1"
		fault_slow_reloads "$i" "$cost"
	done
}

# shellcheck disable=SC2119 # the members need no arguments
hosts_up
for i in 1 2 3; do
	[ "$kind" != loaded ] || host_in "$i" systemctl start keep.target
	fault_slow_reloads "$i" "$cost"
done

began=$(now_ms)
for n in $(seq "$count"); do
	host_on 1 svc define "app$n" >/dev/null
	host_on 1 svc start "app$n" --node n1 &>/dev/null
done
until_true 200 runs "$count"
echo "$count services run after $(($(now_ms) - began)) ms"
check "the first starts" "$([ "$kind" = loaded ] && echo 10 || echo 0)"

written() { stat -c '%i %y' "$dir"/h?/units/app*.d/zz-blixard.conf; }
before=$(written)
for i in 1 2 3; do
	host_in "$i" systemctl restart blixard-agentd blixard
	host_ready "$i"
done
check "restarts of blixard-agentd and the member" 0
runs "$count" || fail "a restart has stopped services"

net_cut 1
until_true 60 runs 0
check "the end of a lease" 0
[ "$before" = "$(written)" ] || fail "a drop-in that was right has been written again"
