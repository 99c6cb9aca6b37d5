#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Health checks and the start order, on hosts whose members are not root. With BLX_CHECKED=N, the
# last steps measure N services instead of 9, for 20 s. BLX_COPIES=N does the same for the 6 copies.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"
. "$(dirname "$0")/installed.sh"
: "${SERVE:?the path of the serve program}"

cat >"$dir/units.list" <<-LIST
	unit *.service
	command $SERVE
	command /bin/sleep
	command /run/probe
LIST
host_unit() { installed_unit "$1"; }
host_boot() { installed_boot "$1"; }
hosts_up

b() { host_on 1 --timeout 30s "$@"; }
is() { [ "$(field 1 "$1" "$2")" = "$3" ]; } # SERVICE FIELD VALUE
main_pid() { host_in "$1" systemctl show -P MainPID "$2.service"; }
runs_again() { is "$2" ready true && [ "$(main_pid "$1" "$2")" != "$3" ]; } # I SERVICE OLD-PID

# hang I SERVICE LIMIT-MS
hang() {
	local pid began ms
	pid=$(main_pid "$1" "$2")
	host_in "$1" systemctl kill -s STOP "$2.service"
	began=$(now_ms)
	until_true 10 is "$2" ready false
	ms=$(($(now_ms) - began))
	[ "$ms" -le "$3" ] || fail "$2 was ready for $ms ms after SIGSTOP"
	until_true 20 runs_again "$1" "$2" "$pid"
	echo "$2: not ready after $ms ms (limit $3), ready again after $(($(now_ms) - began)) ms"
	is "$2" failures 1 || fail "$(b svc show "$2")"
}

echo "-- a wrong check is refused"
expect 2 'did you mean' b svc define web --check http=/,evry=1s
expect 2 'declares no "ports"' b svc define web --check http=/
expect 2 'not its number' b svc define web --ports http=80 --check tcp=80

echo "-- a start waits until the service is ready, and its state shows why it is not"
cat >"$dir/site.json" <<-JSON
	{"services": {"web": {
	  "command": ["$SERVE", "0.0.0.0", "8080", "/run/sick"], "ports": {"http": 8080},
	  "check": {"http": "/healthz", "every": "500ms", "fall": 2, "grace": "1m", "restart_after": "500ms"}}}}
JSON
b apply "$dir/site.json"
b dump >"$dir/dumped"
expect 0 "500ms" cat "$dir/dumped"
host_in 2 touch /run/sick
expect_soon 6 "GET /healthz at port 8080: status 500" host_on 1 --timeout 2s svc start web --node n2 --wait
expect 0 "not ready" b svc ls
expect 1 "status 500" b svc status web
diagnosed "the service web is not ready" b
expect_soon 0 "blixard_host_services_not_ready 1" host_on 2 metrics # from its own replica
host_in 2 rm /run/sick
expect 0 "" b svc start web --wait
expect 0 "" b svc status web
is web ready true || fail "$(b svc show web)"
grep -q "service web is ready on n2" "$dir/h1.log" || fail "the log does not say so"

echo "-- a server that hangs is not ready within fall * every + timeout + 1 s, and is restarted"
hang 2 web 2500
b svc define db --ports db=6379 --ports other=1 --check tcp=db,every=500ms --check fall=2,restart-after=500ms \
	-- "$SERVE" 10.79.0.3 6379 /run/sick
expect 0 "" b svc start db --node n3 --wait
hang 3 db 2500
b svc define dog --check watchdog=1500ms -- "$SERVE" 127.0.0.1 7070 /run/sick
expect 0 "" b svc start dog --node n1 --wait
hang 1 dog 2800

echo "-- a migration whose target does not get ready rolls back"
b svc set web --check http=/healthz,every=500ms,grace=2s
host_in 1 touch /run/sick
expect 1 "status 500" b svc migrate web --to n1 --wait
until_true 10 is web 'node + (.ready | tostring)' n2true
host_in 1 rm /run/sick
expect 0 "" b svc migrate web --to n1 --wait
is web ready true || fail "$(b svc show web)"

echo "-- a service starts after another is ready"
b svc stop web --wait
b svc define front --after web -- /bin/sleep infinity
expect 2 "web after front after web" b svc set web --after front
b svc start front --node n3
expect_soon 1 "waits for web, which is stopped" b svc status front
expect 0 "waits for web, which is stopped" b svc ls
b svc start web --node n2
expect 0 "" b svc start front --wait
is web ready true || fail "$(b svc show web)"

echo "-- a command runs without privileges, within its timeout, and only if the list allows it"
# shellcheck disable=SC2016 # for the script
printf '#!/bin/sh\n[ "$(id -u)" != 0 ] && [ "$BLIXARD_SERVICE" = job ] && [ ! -e /run/sick ] &&
	{ [ ! -e /run/slow ] || sleep 100; } # it hangs\n' | host_in 3 tee /run/probe >/dev/null
host_in 3 chmod 755 /run/probe
b svc define job --check command=/run/probe,every=300ms,timeout=1s,fall=1,ready-only -- /bin/sleep infinity
expect 0 "" b svc start job --node n3 --wait
pid=$(main_pid 3 job)
for trouble in "sick:has failed" "slow:not succeeded in time"; do
	host_in 3 touch "/run/${trouble%:*}"
	expect_soon 1 "${trouble#*:}" b svc status job
	host_in 3 rm "/run/${trouble%:*}"
	until_true 10 is job ready true
done

echo "-- the status quotes the output of a failed check, which stays out of the record"
host_logs_socket 3
printf '#!/bin/sh\nseq 100000\necho no such table >/dev/stderr\nexit 3\n' | host_in 3 tee /run/noisy >/dev/null
host_in 3 sh -c 'chmod 755 /run/noisy; mv /run/noisy /run/probe'
expect_soon 1 "blixard-check: no such table" b svc status job
expect 1 "/run/probe has failed: exit status 3, as a temporary user" b svc status job -o json
[[ $(b svc show job) != *"no such table"* ]] || fail "the record has the output of the check"
b svc set job --check command=/bin/true,every=300ms,grace=100ms,restart-after=100ms
expect_soon 1 "does not allow the command /bin/true" b svc status job
b svc set job --reset check
until_true 10 is job ready true
[ "$(main_pid 3 job)" = "$pid" ] || fail "job was restarted"

echo "-- healthy services write nothing"
count=${BLX_CHECKED:-9} seconds=$((${BLX_CHECKED:-0} > 0 ? 20 : 3))
for name in web db dog job front; do b svc stop "$name"; done
many() { # CHECK
	jq -n --argjson count "$count" --argjson check "$1" --arg serve "$SERVE" '{services: [range($count) | {"s\(.)": {
		wanted: "Running", shared: true, command: [$serve, "0.0.0.0", "\(10000 + .)", "/run/well"],
		ports: {http: (10000 + .)}, check: $check,
		constraints: [{kind: "node", values: ["n\(. % 3 + 1)"]}]}}] | add}' >"$dir/many.json"
	host_on 1 --timeout 5m apply "$dir/many.json" >/dev/null
	until_true 300 all_are_ready
}
all_are_ready() {
	[ "$(b svc ls -o json | jq '[.. | objects | select(.ready == true)] | length')" = "$count" ]
}
is_at_rest() { [ "$(b svc ls -o json | jq '[.. | objects | select(.state? and .node != "")] | length')" = "$count" ]; }
probes() { host_on "$1" metrics | awk '/^blixard_check_probes_total.*passed/ { print $2 }'; }
cpu_us() { host_in "$1" sed -n 's/^usage_usec //p' /sys/fs/cgroup/system.slice/blixard.service/cpu.stat; }
revision() { b cluster status -o json | jq -e .revision; }
measure() { # LABEL
	local i before cpu=() passed=()
	until_true 20 is_at_rest
	before=$(revision)
	for i in 1 2 3; do passed[i]=$(probes "$i") cpu[i]=$(cpu_us "$i"); done
	sleep "$seconds" # nothing may be written meanwhile
	for i in 1 2 3; do
		cpu[i]=$(($(cpu_us "$i") - cpu[i])) passed[i]=$(($(probes "$i") - passed[i]))
		echo "$1: n$i: ${passed[i]} probes in $seconds s; the member took $((cpu[i] / seconds / 100)) / 10000 of a core"
		[ "$1" = none ] || [ "${passed[i]}" -gt 0 ] || fail "n$i has made no probe"
	done
	[ "$(revision)" = "$before" ] || fail "revision $before has become $(revision)"
}
if [ -n "${BLX_CHECKED:-}" ]; then
	many '{}'
	measure none
	many '{"http": "/healthz"}'
	measure http
fi
many '{"http": "/healthz", "every": "2s"}'
measure http/2s

echo "-- a member that restarts leaves its services ready"
before=$(b kv get /:services/s1)
host_in 2 systemctl restart blixard.service
has_probed() { [ "$(probes 2)" -ge 6 ]; }
until_true 30 has_probed
expect 0 "$before" b kv get --consistent /:services/s1
if grep "service s[0-9]* is not ready" "$dir/h1.log"; then fail "a healthy service was not ready"; fi

# A node gets one copy of a deployment with ports, so many copies take many deployments.
echo "-- healthy copies write nothing either"
deployments=$(((${BLX_COPIES:-6} + 2) / 3)) seconds=$((${BLX_COPIES:-0} > 0 ? 20 : 3))
count=$((count + 3 * deployments))
jq -n --argjson count $deployments --argjson is_many "${BLX_COPIES:-false}" --arg serve "$SERVE" '{services: [range($count) | {"d\(.)": {
	copies: 3, command: [$serve, "0.0.0.0", "\(20000 + .)", "/run/well"], ports: {http: (20000 + .)},
	update: {healthy_for: "0s"},
	check: {http: "/healthz", every: (if $is_many then "5s" else "1s" end)}}}] | add}' >"$dir/many.json"
host_on 1 --timeout 5m apply "$dir/many.json" >/dev/null
until_true 600 all_are_ready
are_settled() { b deploy ls --consistent -o json | jq -e "[.. | objects | select(.settled == true)] | length == $deployments"; }
until_true 60 are_settled
measure copies
