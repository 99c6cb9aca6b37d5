#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Jobs on three real systemds: how runs end, and their logs. Then a job is due every 2 s while hosts
# and members are killed and cut off, and no two of its runs may overlap.
# BLX_ROUNDS: how many faults (2); BLX_EVERY: seconds between two due times (2).
BLX_LIVE_DIR=/tmp # /var of the hosts is another
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/live/hosts.sh
. "$(dirname "$0")/hosts.sh"
# shellcheck source=tests/live/rig/microvm.sh
. "$(dirname "$0")/rig/microvm.sh"

hosts_up_quick --election-timeout-ms 300
microvm_host 1 # for its journal
host_in 1 sh -c "echo 'unit good.service' >/etc/blixard.units" # for the helper that reads it
sed -i s/DefaultStandardOutput=null/DefaultStandardOutput=journal/ "$dir/h1/etc/system.conf"
host_in 1 sh -c "cp '$dir/h1/etc/system.conf' /etc/systemd/ && systemctl daemon-reload"
host_in 1 sh -c "systemctl log-target journal && systemctl log-level info"
asked=2
job() { host_on $asked --timeout 60s job "$@"; }
runs() { job status "$1" --consistent -o json | jq -er ".runs | $2"; } # NAME FILTER
is_running() { [ "$(host_unit_is 1 "$1.service")" = active ]; }

echo "-- how runs end"
cat >"$dir/site.yaml" <<'YAML'
x-first: &first {constraints: [{kind: node, values: [n1]}]}
jobs:
  good: {<<: *first, command: [/bin/sh, -c, 'echo "token $BLIXARD_EPOCH."; sleep 0.2']} # a run that takes time
  report: {<<: *first, command: [/bin/sh, -c, 'test -e "$1" && exit "$2"; touch "$1"; exit 9', sh, "${BLIXARD_ARGS}"], retries: 1}
  bad: {command: [/bin/sh, -c, exit 3]}
  slow: {command: [/bin/sleep, infinity], timeout: 1s}
  long: {<<: *first, command: [/bin/sleep, infinity]}
  shot: {}
  nightly: {command: [/bin/true], calendar: 2199-01-01 03:00 Europe/Berlin, history: 3}
YAML
for i in 2 3; do printf '[Service]\nType=oneshot\nExecStart=/bin/sleep 0.2\n' >"$dir/h$i/units/shot.service"; done
expect 0 "+ job good" host_on 2 apply "$dir/site.yaml"
expect 0 "" job wait good
expect 0 "" job wait shot
expect 1 "exit status 3" job wait bad
runs bad '.[0].exit_status == 3' >/dev/null || fail "the history lacks the exit status"
expect 1 "is TimedOut" job wait slow
is_failing() { [[ $(for i in 1 2 3; do host_on $i metrics; done) == *"job_is_failing{name=\"$1\"} 1"* ]]; }
until_true 20 is_failing slow
diagnosed "run 1 of the job bad is Failed on n" host_on 2
diagnosed '"blixard job logs bad --run 1"' host_on 2
expect 0 "no changes" host_on 2 apply "$dir/site.yaml"
host_on 2 dump >"$dir/dump.yaml"
expect 0 "no changes" host_on 2 apply --prune "$dir/dump.yaml"

# The first attempt makes the file.
# shellcheck disable=SC2016 # nothing may replace it
expect 0 1 job run report --wait -- '/run/a $HOME;%n' 0
# shellcheck disable=SC2016 # likewise
host_in 1 test -e '/run/a $HOME;%n' || fail "the argument was changed"
expect 1 "is Failed in attempt 2 on n1: exit-code: exit status 4" job run report --wait -- /run/b 4
expect 0 '["/run/b","4"]' job status report
expect 2 "takes no arguments" job run good -- a

expect 0 2 job run good --wait
for run in 1 2; do
	expect_soon 0 "token $(runs good ".[$run - 1].token")." job logs good --run $run
	[ "$(job logs good --run $run | wc -l)" = 1 ] || fail "the log of run $run has more: $(job logs good --run $run)"
done
[ "$(host_on 1 logs good | grep -c " good n1 .*token")" = 2 ] || fail "logs lacks a run: $(host_on 1 logs good)"
expect 0 "token" job logs good --since 1h
[ -z "$(job logs good --since 1ms -o json)" ] || fail "job logs ignores --since"
job define good --on n1 -- /bin/sh -c 'exit 3' >/dev/null
expect 1 "exit status 3" job wait good
expect_soon 0 "status=3" job logs good

# systemd takes SIGTERM for a clean end.
until_true 20 is_running long
host_in 1 systemctl kill long.service
expect 1 "is Failed on n1: signal TERM" job wait long
expect 0 2 job run long
until_true 20 is_running long
host_in 1 systemctl stop long.service
expect 1 "is Lost on n1: it was stopped, but not by the cluster" job wait long

echo "-- a unit that systemd forgets has not succeeded for that"
printf '[Service]\nExecStart=/bin/sleep infinity\n' >"$dir/h1/units/simple.service"
printf '[Service]\nType=oneshot\nRemainAfterExit=yes\nExecCondition=/bin/false\nExecStart=/bin/true\n' \
	>"$dir/h1/units/skipped.service"
printf '[Unit]\nConditionPathExists=/\n[Service]\nType=oneshot\nExecCondition=/bin/true\nExecStart=/bin/true\n' \
	>"$dir/h1/units/allowed.service"
host_in 1 systemctl daemon-reload
for name in simple skipped allowed; do job define $name --on n1 >/dev/null; done
expect 1 "a condition of the unit does not hold: ExecCondition=" job wait skipped
expect 0 "" job wait allowed
for verb in kill stop; do
	until_true 20 runs simple '.[-1].state == "Running"'
	until_true 20 is_running simple # a run is Running during the unit's start, too
	host_in 1 systemctl $verb simple.service
	expect 1 "is Failed on n1: signal TERM" job wait simple
	[ $verb = stop ] || expect 0 2 job run simple
done

echo "-- a restart, as by needrestart, repeats no run"
echo "echo \$1 >>'$dir/starts'; exec sleep infinity" >"$dir/start"
printf '[Service]\nExecStart=/bin/sh %s plain\n' "$dir/start" >"$dir/h1/units/plain.service"
printf '[Service]\nRestart=on-failure\nExecStart=/bin/sh %s retry\n' "$dir/start" >"$dir/h1/units/retry.service"
printf '[Service]\nType=oneshot\nWorkingDirectory=/\nExecStart=/bin/sh %s walled\n' "$dir/start" >"$dir/h1/units/walled.service"
printf '[Service]\nUser=root\nExecStart=/bin/sh %s owned\n' "$dir/start" >"$dir/h1/units/owned.service"
host_in 1 systemctl daemon-reload
job define owned --on n1 >/dev/null
job define retry --on n1 >/dev/null
job define walled --on n1 >/dev/null
job define command --on n1 -- /bin/sh "$dir/start" command >/dev/null
job define plain --on n1 >/dev/null
has_started() { [ "$(grep -scx "$1" "$dir/starts")" = "$2" ]; } # NAME TIMES
for name in command plain walled owned retry; do
	until_true 20 has_started $name 1
	until_true 20 runs $name '.[0].state == "Running"'
	expect 1 "" host_in 1 systemctl restart $name.service
	cause="is Failed on n1: it was restarted, but not by the cluster"
	[ $name != walled ] || cause="on n1" # its gate is another unit
	expect 1 "$cause" job wait $name
	has_started $name 1 || fail "the run of $name was repeated"
	expect 0 2 job run $name
	until_true 20 has_started $name 2
	job stop $name --wait
done
expect 0 3 job run retry
until_true 20 has_started retry 3
host_in 1 systemctl kill -s KILL retry.service
expect 1 "is Failed on n1: signal" job wait retry
expect 1 "also with Restart=; for further attempts, define the job with --retries" job wait retry
has_started retry 3 || fail "Restart= has repeated the run"

echo "-- a corrected definition is executed once"
job define stuck --memory 900GiB -- /bin/true >/dev/null
job define failing --retries 100 -- /bin/false >/dev/null
until_true 20 runs stuck '.[0].state == "Starting"'
until_true 20 runs failing '.[0].retried > 0'
for name in stuck failing; do
	job define $name -- /bin/sh -c "echo $name >>'$dir/starts'" >/dev/null
	expect 0 "" job wait $name
	has_started $name 1 || fail "$name was not executed once: $(cat "$dir/starts")"
done
expect 0 "Replaced Succeeded" runs stuck 'map(.state) | join(" ")'
expect 0 "- job good" host_on 2 apply --prune <(echo 'jobs: {}')

echo "-- faults"
# Each run appends its token 10 times a second.
cat >"$dir/work" <<-SCRIPT
	echo "begin \$BLIXARD_EPOCH" >>"$dir/beats"
	for i in 1 2 3 4 5 6 7 8 9 10 11 12; do sleep 0.1; echo "beat \$BLIXARD_EPOCH" >>"$dir/beats"; done # the pace of a run
	while [ -e "$dir/hold.\$BLIXARD_EPOCH" ]; do sleep 0.1; echo "beat \$BLIXARD_EPOCH" >>"$dir/beats"; done # the same pace
SCRIPT
job define work --calendar "*:*:0/${BLX_EVERY:-2}" --history 50 --stop-timeout 400ms -- /bin/sh "$dir/work"

# Keeps a run from ending, so that the fault meets it. After its twelfth beat that may be too late.
hold_run() {
	local run
	run=$(runs work '.[] | select(.state == "Running") | "\(.token) \(.node)"') || return
	token=${run% *} host=$(number "${run#* }")
	touch "$dir/hold.$token"
	[ "$(grep -cx "beat $token" "$dir/beats")" -lt 12 ] && return
	rm "$dir/hold.$token"
	return 1
}
has_succeeded_after() { runs work "any(.state == \"Succeeded\" and .token > $1)"; }
member_of() { host_in "$1" systemctl show -P MainPID blixard.service; }

faults=(network power member pause)
rounds=${BLX_ROUNDS:-2}
for ((round = 0; round < rounds; round++)); do
	until_true 60 hold_run
	fault=${faults[round % 4]} asked=$((host % 3 + 1))
	echo "round $round: $fault on n$host, token $token"
	case $fault in
	network) net_cut "$host" ;;
	power) host_kill "$host" ;;
	member) host_in "$host" kill -KILL "$(member_of "$host")" && rm "$dir/hold.$token" ;;
	pause) host_in "$host" kill -STOP "$(member_of "$host")" ;;
	esac
	until_true 90 has_succeeded_after "$token"
	case $fault in
	network) net_mend "$host" ;;
	power) host_boot "$host" ;;
	pause) host_in "$host" kill -CONT "$(member_of "$host")" ;;
	esac
	host_back "$host"
	echo "  it is $(runs work ".[] | select(.token == $token) | .state + \": \" + .detail")"
done
job suspend work
job stop work --wait

runs work 'any(.state == "Lost")' >/dev/null || fail "no run is recorded as lost"
runs work 'map(.due_at) | . == unique' >/dev/null || fail "a due time has two runs"
awk '$1 == "begin" { if ($2 <= token) bad++; token = $2; runs++ } $2 != token { bad++ }
	END { print runs " runs, " bad + 0 " lines of a second run at once"; exit bad > 0 || runs < 2 }' \
	"$dir/beats" || fail "runs have overlapped, or one has started twice"
echo "OK: $rounds faults"
