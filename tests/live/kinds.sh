#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Each kind of unit that docs/operate/services.md speaks of, and each way to fail with its cause, on real
# systemds: what runs, what is told, and what is left where a start was refused.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"


hosts_up --election-timeout-ms 300
unit() { # FILE LINE...
	local h file=$1
	shift
	for h in 1 2 3; do printf '%s\n' "$@" >"$dir/h$h/units/$file"; done
}
sleeps='ExecStart=/usr/bin/sleep infinity'

unit rae.service '[Service]' Type=oneshot RemainAfterExit=yes ExecStart=/bin/true
unit fork.service '[Service]' Type=forking PIDFile=/run/fork.pid \
	'ExecStart=/bin/sh -c "sleep infinity & echo $$! >/run/fork.pid"'
unit slow.service '[Service]' Type=notify NotifyAccess=all TimeoutStartSec=1s \
	'ExecStart=/bin/sh -c "systemd-notify EXTEND_TIMEOUT_USEC=9000000; sleep 3; systemd-notify --ready; exec sleep infinity"'
unit many@.service '[Service]' "$sleeps"
unit stuck.service '[Service]' Type=notify TimeoutStartSec=5min "$sleeps"
unit real.service '[Service]' "$sleeps"
for h in 1 2 3; do ln -s real.service "$dir/h$h/units/alias.service"; done
unit echo.service '[Service]' "$sleeps"
unit echo.socket '[Socket]' ListenStream=/run/echo.sock TriggerLimitBurst=3 TriggerLimitIntervalSec=1min
unit spool.service '[Service]' "$sleeps"
unit spool.path '[Path]' "PathExists=$dir/spool" TriggerLimitBurst=3 TriggerLimitIntervalSec=1min
unit carrier.service '[Unit]' Wants=job.timer '[Service]' Type=oneshot RemainAfterExit=yes \
	ExecStart=/bin/true
unit job.timer '[Unit]' BindsTo=carrier.service After=carrier.service '[Timer]' OnActiveSec=100ms \
	OnUnitInactiveSec=200ms AccuracySec=10ms
unit job.service '[Service]' Type=oneshot "ExecStart=/bin/sh -c 'echo >>$dir/job-%H'"

unit once.service '[Service]' Type=oneshot ExecStart=/bin/true
unit exit3.service '[Service]' 'ExecStart=/bin/sh -c "sleep 0.2; exit 3"'
unit user.service '[Service]' User=none-such "$sleeps"
unit seg.service '[Service]' 'ExecStart=/bin/sh -c "sleep 0.2; kill -SEGV $$$$"'
unit late.service '[Service]' Type=notify TimeoutStartSec=300ms "$sleeps"
unit dog.service '[Service]' Type=notify NotifyAccess=all WatchdogSec=300ms \
	'ExecStart=/bin/sh -c "systemd-notify --ready; exec sleep infinity"'
unit oom.service '[Service]' MemoryMax=8M MemorySwapMax=0 'ExecStart=/usr/bin/tail /dev/zero'
# Each restart clears the cause before the member can read it, so only the last crash shows it.
unit limit.service '[Unit]' StartLimitBurst=2 StartLimitIntervalSec=1min '[Service]' \
	Restart=always RestartSec=10ms ExecStart=/bin/false
unit again.service '[Unit]' StartLimitIntervalSec=0 '[Service]' Restart=on-failure RestartSec=100ms \
	'ExecStart=/bin/sh -c "sleep 0.3; exit 4"'
unit waits.service '[Service]' Restart=always RestartSec=1min ExecStart=/bin/false
unit bad.service '[Service]' Type=oneshot ExecStart=/bin/false
unit needs.service '[Unit]' Requires=bad.service After=bad.service '[Service]' "$sleeps"
unit cond.service '[Unit]' ConditionPathExists=/none-such '[Service]' "$sleeps"
unit pre.service '[Service]' ExecStartPre=/bin/false "$sleeps"
unit dir.service '[Service]' WorkingDirectory=/none-such "$sleeps"
for h in 1 2 3; do host_in $h systemctl daemon-reload; done

define() { host_on 1 svc define "$@" --stop-timeout 300ms >/dev/null; }
start() { # NAME [NODE]
	host_on 1 svc start "$1" --node "${2:-n1}" >/dev/null
}
is_running() { [ "$(field 1 "$1" state)" = Running ]; }
tells() { # SERVICE TEXT
	case "$(field 1 "$1" detail)" in *"$2"*) ;; *) return 1 ;; esac
}
until_tells() {
	soon 30 tells "$1" "$2" || fail "$1: no \"$2\" in \"$(field 1 "$1" detail)\""
	echo "ok $1: $(field 1 "$1" detail)"
}

kinds=(rae fork slow real carrier)
causes=(once exit3 user seg late dog limit waits needs cond pre dir)
! host_in 1 grep -q memory /sys/fs/cgroup/cgroup.subtree_control || causes+=(oom)
for name in "${kinds[@]}" "${causes[@]}" echo spool alias; do define "$name"; done
host_on 1 svc define stuck >/dev/null # with time to stop, or systemd might kill it and call it failed
define one --unit many@one.service
define two --unit many@two.service
host_on 1 svc define none --stop-timeout 300ms -- /none-such/program >/dev/null
host_on 1 svc define crash --failures-max 3 --stop-timeout 300ms -- \
	/bin/sh -c 'sleep 0.3; exit 7' >/dev/null
host_on 1 svc define again --failures-max 3 --stop-timeout 300ms >/dev/null
start crash
start again
for name in "${kinds[@]}" "${causes[@]}" stuck one none; do start "$name"; done
start two n2

echo "-- a program that crashes soon after its start is moved, and tried ever more rarely"
moved() { [ "$(field 1 crash failures_before)" -ge 3 ]; }
until_true 30 moved
[ "$(field 1 crash failures_before)" = 3 ] || fail "moved after $(field 1 crash failures_before)"
until_tells crash "exit-code: exit status 7"
echo "-- likewise where systemd starts it again by itself"
moved() { [ "$(field 1 again failures_before)" -ge 3 ]; }
until_true 30 moved
until_tells again "exit-code: exit status 4; systemd starts it again (Restart=)"

echo "-- kinds"
for name in "${kinds[@]}" one two; do until_true 20 is_running "$name"; done
expect 0 "Stopped" host_on 1 --timeout 10s svc stop stuck --wait
[ "$(host_unit_is 1 stuck.service)" = inactive ] || fail "it is $(host_unit_is 1 stuck.service)"
host_in 1 sh -c 'kill $(cat /run/fork.pid)'
until_tells fork "ended: "
until_true 20 is_running fork

echo "-- causes"
until_tells none "exit-code: exit status 203/EXEC"
until_tells once "RemainAfterExit=yes"
until_tells exit3 "exit-code: exit status 3"
until_tells user "exit-code: exit status 217/USER"
until_tells seg "signal SEGV"
until_tells late "timeout"
until_tells dog "watchdog: signal ABRT"
is_given_up() { # a newer systemd reports the limit as the result
	{ tells limit "exit-code: exit status 1" || tells limit start-limit-hit; } && ! tells limit "starts it again"
}
soon 30 is_given_up || fail "limit: \"$(field 1 limit detail)\" after its start limit"
until_tells waits "exit-code: exit status 1; systemd starts it again (Restart=)"
pid_of_waits() { host_in 1 systemctl show -P ExecMainPID waits.service; }
crashed=$(pid_of_waits)
# The member may see the program run before it crashes again.
host_on 1 --timeout 20s svc restart waits --wait || [ $? = 1 ] || fail "the restart has no outcome"
[ "$(pid_of_waits)" != "$crashed" ] || fail "the restart has waited for RestartSec="
until_tells needs "dependency"
until_tells cond "a condition of the unit does not hold: ConditionPathExists=/none-such"
until_tells pre "ExecStartPre=/bin/false: exit status 1"
until_tells dir "200/CHDIR"
case " ${causes[*]} " in
*" oom "*) until_tells oom "oom-kill" ;;
*) echo "no memory controller: oom-kill is not tried" ;;
esac
expect 1 "203/EXEC" host_on 1 svc status none
diagnosed "203/EXEC" host_on 1

echo "-- two names of one unit"
start alias
until_tells alias "is another name of real.service"
host_on 1 --timeout 10s svc stop alias --wait >/dev/null || true
[ "$(host_unit_is 1 real.service)" = active ] || fail "real.service was stopped by its other name"
[ ! -e "$dir/h1/units/alias.service.d" ] || fail "the other name has gated real.service"

echo "-- the same on the target of a migration only"
for h in 1 2; do printf '%s\n' '[Service]' "$sleeps" >"$dir/h$h/units/there.service"; done
ln -s real.service "$dir/h3/units/there.service"
for h in 1 2 3; do host_in $h systemctl daemon-reload; done
define there
start there
until_true 20 is_running there
expect 1 "is another name of real.service" host_on 1 svc can-run there --node n3
expect 1 "is another name of real.service" host_on 1 --timeout 20s svc migrate there --to n3 --wait

echo "-- a slice that the member is in"
for name in infra infra-members; do
	host_on 1 svc define "$name" --unit "$name.slice" --shared >/dev/null
	expect 1 "belongs to the host itself" host_on 1 svc can-run "$name" --node n1
done

echo "-- sockets and paths where the service does not belong, and then does"
start echo
start spool
until_true 10 is_running echo
until_true 10 is_running spool
touch "$dir/spool"
host_in 2 systemctl start echo.socket spool.path
host_in 2 python3 -c '
import socket, time
for i in range(20):
    try:
        with socket.socket(socket.AF_UNIX) as s:
            s.connect("/run/echo.sock")
    except OSError:
        break
    time.sleep(0.05)'
fails() { [ "$(host_unit_is 2 "$1")" = failed ]; }
until_true 10 fails echo.socket
until_true 10 fails spool.path
[ "$(host_unit_is 2 echo.service)" != active ] || fail "echo was started on n2"
for name in echo spool; do
	expect 0 "" host_on 1 --timeout 20s svc migrate "$name" --to n2 --wait
done
[ "$(host_unit_is 2 echo.socket) $(host_unit_is 2 spool.path)" = "active active" ] ||
	fail "they are $(host_unit_is 2 echo.socket) and $(host_unit_is 2 spool.path)"

echo "-- a timer where the service is"
ran() { [ "$(cat "$dir/job-h$1" 2>/dev/null | wc -l)" -ge "$2" ]; }
until_true 10 ran 1 3
! ran 2 1 || fail "it ran on n2"
expect 0 "" host_on 1 --timeout 20s svc migrate carrier --to n2 --wait
until_true 10 ran 2 3
[ "$(host_unit_is 1 job.timer)" = inactive ] || fail "the timer runs on n1 still"

echo "-- what it costs"
starts=$(cat "$dir"/h{1,2,3}.log | grep -c "starts crash.service")
echo "crash was started $starts times, $(field 1 crash failures) failures, in $SECONDS s"
[ "$starts" -le 12 ] || fail "crash was started $starts times"
