#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# soak.sh BUILD SECONDS [FAULT...]: examples/site and two frequent jobs run on three Debian hosts, under
# one random fault after the other. BLX_SEED repeats the choices. As root, after "scripts/deps site".
#
# After each fault the site must be whole again. Neither Redis, its address nor a run may ever be doubled.
# The daemons of n1 are spared, and must not grow. Nothing may be left over, before or after the site is removed.
# shellcheck source-path=SCRIPTDIR disable=SC2016 # some texts are for awk or a host
set -euo pipefail
faults=(kill_member kill_agentd kill_service pause partition power reboot drain rollout bad_rollout migration
	secret election)
[[ -x ${1:-}/cli/blixard && ${2:-} =~ ^[0-9]+$ ]] || {
	echo "usage: soak.sh BUILD SECONDS [FAULT...], with these faults: ${faults[*]}" >&2
	exit 2
}
[ $# = 2 ] || faults=("${@:3}")
BLIXARD=$(realpath "$1/cli/blixard") AGENTD=$(realpath "$1/cli/blixard-agentd")
BLIXARD_HELPER=$(realpath "$1/daemons/helper/blixard-helper")
BLX_LIVE_DIR=/tmp # short, for sockets
here=$(dirname "$0")
. "$here/../lib.sh"
. "$here/hosts.sh"
. "$here/../judge/judge.sh"
. "$here/site.sh"
. "$here/leftovers.sh"
poll_ms=500
seed=${BLX_SEED:-$SRANDOM}
echo "BLX_SEED=$seed"
RANDOM=$seed

# ---- A fault hits host $any, or $victim, which is not n1. It may last for $lasts seconds. ----

signal() { host_in "$1" systemctl kill --kill-who=main -s "$2" "$3"; } # I SIGNAL UNIT
fault_kill_member() { signal "$victim" KILL blixard; }
fault_kill_agentd() { signal "$victim" KILL blixard-agentd; }
fault_kill_service() {
	local units=(redis-server nginx 'app.*.service')
	[ $((choice % 3)) != 0 ] || any=$(owner)
	host_in "$any" systemctl kill -s KILL "${units[choice % 3]}"
}
# systemd would end a daemon that stands still for 30 s.
fault_pause() {
	local units=(blixard blixard-agentd)
	signal "$victim" STOP "${units[choice % 2]}"
	sleep $((lasts / 2)) # the fault
	signal "$victim" CONT "${units[choice % 2]}"
}
fault_partition() {
	net_cut "$victim"
	sleep "$lasts" # the fault
	net_mend "$victim"
}
fault_power() {
	host_kill "$victim"
	sleep "$lasts" # the fault
	host_returns "$victim"
}
fault_reboot() {
	host_shut_down "$victim"
	host_returns "$victim"
}
fault_drain() {
	blixard 1 node drain "n$any" --deadline 15s --wait # a run of tick does not end by itself
	blixard 1 node undrain "n$any"
}
version=1
fault_rollout() { site_roll_out "v$((version = 3 - version))"; }
fault_bad_rollout() {
	local versions=(crash errors)
	! host_on 1 --timeout 180s deploy set app --wait -- "/opt/app/${versions[choice % 2]}/serve" &>/dev/null ||
		fail "a bad version counts as healthy"
	site_settle
	expect 0 Reverted host_on 1 deploy status app -o json >/dev/null
}
fault_migration() { blixard 1 svc migrate db --to "n$((($(owner) + choice % 2) % 3 + 1))" --wait; }
fault_secret() {
	site_change_secret
	blixard 1 job run backup --wait
}
is_led_by() {
	host_on 1 cluster transfer "n$1" || true # it may lead already
	host_on 1 cluster status -o json | jq -e ".leader == \"n$1\""
}
fault_election() { until_true 60 is_led_by "$any"; }

jobs=(tick tock)
await_whole() {
	local i job
	local -A before=()
	for job in "${jobs[@]}"; do before[$job]=$(runs "$job"); done
	for job in "${jobs[@]}"; do
		soon 120 has_run_after "$job" "${before[$job]}" || fail "$job runs no more: $(host_on 1 job status "$job")"
		runs_are_single "$job"
	done
	for i in 1 2 3; do host_back "$i"; done
	soon 120 svc_runs 1 db 'n.' || fail "$(host_on 1 svc status db)"
	site_settle
	witness_check
}

# Each round has all faults, in a random order. For half of them, the victim has Redis.
round=()
next_fault() {
	local at
	[ ${#round[@]} != 0 ] || round=("${faults[@]}")
	at=$((RANDOM % ${#round[@]}))
	fault=${round[at]} round=("${round[@]:0:at}" "${round[@]:at+1}")
	any=$((1 + RANDOM % 3)) victim=$((2 + RANDOM % 2)) lasts=$((RANDOM % 40)) choice=$RANDOM
	[ $((RANDOM % 2)) = 0 ] || [ "$(owner)" = $victim ] || blixard 1 svc migrate db --to "n$victim" --wait
}

# A member keeps its latest 16 MiB of changes, which the site alone would fill only in hours. So filler
# turns the history over before the first sample, and then every few faults. Each call adds 4 MiB of changes,
# as a delete counts with its value; a single delete of 16 MiB would empty the history. One command writes
# all values: each has a session, which a member keeps for an hour.
fill_history() {
	jq -nc 'range(32) | {path: "/filler/\(.)", value: ("x" * 65536)}' |
		host_on 1 --timeout 60s kv import - >/dev/null
	blixard 1 kv rm -r /filler
}

site_hosts_up
site_prepare "$here/../../.." log-bytes=1MiB
install_version crash 's/^use strict;/die;/'
install_version errors 's/200 OK/500 Internal Server Error/'
sed -i 's/healthy_for: 10s/healthy_for: 3s/' "$dir/shared/site/site.yaml"
leftovers_begin
site_start
witness_begin
job_define tick infinity --calendar '*:*:0/10' --overlap replace
job_define tock 1 --calendar '*:*:0/5'
for _ in {1..10}; do fill_history; done
await_whole
"$here/growth.py" sample "$dir/h1" >"$dir/growth" &
sampler=$!
pids+=("$sampler")

SECONDS=0 steps=0
while [ $SECONDS -lt "$2" ]; do
	next_fault
	echo "$SECONDS s: $fault (any=$any victim=$victim lasts=$lasts choice=$choice), with Redis on n$(owner)"
	"fault_$fault"
	await_whole
	fill_history
	steps=$((steps + 1))
done
kill "$sampler"
echo "$steps faults in $SECONDS s; $(runs tick) and $(runs tock) runs;" \
	"Redis has started $(cut -d' ' -f2 "$dir/seen.redis-server" | uniq | grep -c '[0-9]') times;" \
	"$(grep -c ' failed ' "$dir/requests") of $(wc -l <"$dir/requests") requests failed"

# One run shows all that is wrong.
broken=()
"$here/growth.py" check "$dir/growth" blixard.service blixard-agentd.service || broken+=("growth;")
for i in 1 2 3; do
	! host_in "$i" journalctl -q -u 'blixard*' | grep -E 'status=[0-9]+/(ABRT|SEGV|BUS|ILL|FPE)' ||
		broken+=("a crash on n$i;")
done
for job in "${jobs[@]}"; do
	blixard 1 job suspend "$job"
	blixard 1 job stop "$job" --wait
done
nothing_beside_site || broken+=("leftovers beside the site;")

kill "$client"
blixard 1 apply - --prune --stop <<<'{"services": {}, "jobs": {}, "files": {}}'
for name in app/db db/conf; do blixard 1 secret rm $name; done
for name in redis-server nginx; do blixard 1 svc release $name.service; done
nothing_of_site || broken+=("leftovers of the removed site;")
[ ${#broken[@]} = 0 ] || fail "${broken[*]} BLX_SEED=$seed"
echo "soak: ok"
