#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Upgrades by dpkg, planned stops, and a shutdown, all on n1. The arguments name the stories. Without
# any, all run. The shutdown must be the last.
# shellcheck source-path=SCRIPTDIR disable=SC2119 # hosts_up needs no arguments
BLX_LIVE_DIR=/tmp # short, for sockets
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/hosts.sh"

# worker NAME SECONDS: takes that long to stop, and notes it.
install -m 755 /dev/stdin "$dir/shared/worker" <<'END'
#!/bin/sh
trap 'echo "$1 stops" >>/srv/shared/log; sleep "$2"; echo "$1 has stopped" >>/srv/shared/log; exit' TERM # a slow stop
while :; do sleep 1000 & wait; done # until it is stopped
END
mkdir "$dir/shared/data" "$dir/shared/local"
touch "$dir"/shared/{data,local}/table "$dir/shared/log"
unit() { # NAME LINE...
	printf '%s\n' '[Service]' "${@:2}" | install -D -m 644 /dev/stdin "$dir/h1/units/$1"
}
unit packaged.service ExecStart='/usr/bin/packaged infinity'
unit hangs.service ExecStart='/bin/sleep infinity' KillSignal=SIGCONT TimeoutStopSec=infinity
unit once.service Type=oneshot RemainAfterExit=yes ExecStart="/bin/sh -c 'echo once >>/srv/shared/log'"
unit mid.service ExecStart='/srv/shared/worker mid 1' KillMode=mixed
unit slow.service ExecStart='/srv/shared/worker slow 5' KillMode=mixed
unit volume.service ExecStart='/srv/shared/worker volume 15' KillMode=mixed
unit blixard-guard.service.d/reset.conf Environment=BLIXARD_RESET=namespace
printf '%s\n' 'unit *' 'command /srv/shared/worker' 'data /srv/shared/data' 'data /srv/shared/local' >"$dir/units.list"
hosts_up

svc() { host_on 3 --timeout 120s svc "$@"; }
run() { svc define "$@" --on n1 >/dev/null && svc start "$1" --wait >/dev/null; } # NAME OPTION...
run_worker() { # NAME SECONDS OPTION...
	svc define "$1" --on n1 "${@:3}" -- /srv/shared/worker "$1" "$2" >/dev/null
	svc start "$1" --wait >/dev/null
}
pid_of() { host_in 1 systemctl show -P MainPID "$1.service"; }
program_of() { host_in 1 readlink "/proc/$(pid_of "$1")/exe"; }
logged() { grep -qx "$*" "$dir/shared/log"; }
says() { [[ $("${@:2}" 2>&1) == *$1* ]]; } # PATTERN COMMAND...

# Its scripts are like PostgreSQL's. The start is skipped, because the unit is not enabled.
upgrade() {
	local package=$dir/package
	echo "-- a package stops its unit, and the new program runs afterwards"
	install -D "$debian/usr/bin/sleep" "$package/usr/bin/packaged"
	printf '%s\n' 'Package: packaged' 'Version: 1' 'Architecture: all' 'Maintainer: none' 'Description: none' |
		install -D -m 644 /dev/stdin "$package/DEBIAN/control"
	printf '#!/bin/sh\ndeb-systemd-invoke stop packaged.service\nsleep 4\n' >"$package/DEBIAN/prerm"
	printf '#!/bin/sh\ndeb-systemd-invoke start packaged.service\n' >"$package/DEBIAN/postinst"
	chmod 755 "$package"/DEBIAN/p*
	dpkg-deb -Znone -b "$package" "$dir/shared/packaged.deb" >/dev/null
	host_in 1 dpkg -i /srv/shared/packaged.deb &>/dev/null
	run packaged --data none
	host_in 1 dpkg -i /srv/shared/packaged.deb >/dev/null
	until_true 30 svc_runs 3 packaged n1
	expect 0 0 field 3 packaged failures
	[ "$(program_of packaged)" = /usr/bin/packaged ] || fail "it runs $(program_of packaged)"

	echo "-- the status and the doctor name a program that was replaced"
	host_in 1 systemctl restart blixard # so that the last start is no longer this member's
	host_ready 1
	host_in 1 sh -c 'cp /usr/bin/packaged /usr/bin/new && mv /usr/bin/new /usr/bin/packaged'
	until_true 60 says 'still runs the old /usr/bin/packaged' svc status packaged
	says 'packaged still runs the old*svc restart packaged' host_on 3 doctor || fail "$(host_on 3 doctor)"
	says 'packaged still runs the old' host_on 3 status || fail "$(host_on 3 status)"
}

raised() {
	echo "-- a raised stop timeout applies to the next stop, and the guard keeps the agreed one"
	run slow --data none --stop-timeout 2s
	svc set slow --stop-timeout 1m >/dev/null
	until_true 30 says 1min host_in 1 systemctl show -P TimeoutStopUSec slow.service
	[ "$(field 3 slow stop_agreed)" = 2000 ] || fail "$(svc show slow)"
	! says 'longer to stop' host_on 3 doctor || fail "$(host_on 3 doctor)"
	svc restart slow --wait >/dev/null
	logged slow has stopped || fail "the installed unit was killed"

	echo "-- it does not outlast its run, also if the member misses the end"
	svc set slow --stop-timeout 2m >/dev/null
	until_true 30 says 2min host_in 1 systemctl show -P TimeoutStopUSec slow.service
	host_in 1 sh -c 'systemctl stop blixard; systemctl kill -s KILL slow.service'
	svc stop slow >/dev/null
	host_in 1 systemctl start blixard
	svc stop slow --wait >/dev/null
	svc set slow --stop-timeout 3m >/dev/null
	svc start slow --wait >/dev/null
	expect 0 3min host_in 1 systemctl show -P TimeoutStopUSec slow.service
	svc stop slow >/dev/null

	host_on 3 --timeout 120s deploy define queue --copies 1 --on n1 --healthy-for 1s --stop-timeout 2s --wait \
		-- /srv/shared/worker queue 4 &>/dev/null
	host_on 3 --timeout 120s deploy set queue --stop-timeout 1m --wait &>/dev/null
	until_true 30 logged queue has stopped
	until_true 30 has_no_raised_timeout
}
has_no_raised_timeout() { [ -z "$(host_in 1 find /run/systemd/system -name zz-blixard_stop.conf)" ]; }

hung() {
	local before
	echo "-- a shared unit that hangs in a restart is killed"
	run hangs --shared --stop-timeout 100ms
	before=$(pid_of hangs)
	host_on 3 --timeout 4m svc restart hangs --wait &>/dev/null || fail "$(svc status hangs)"
	[ "$(pid_of hangs)" != "$before" ] || fail "the process is the same"
	svc stop hangs >/dev/null

	echo "-- the record of a restart tells the runs of a unit without a process apart"
	run once --shared
	svc restart once --wait >/dev/null
	[ "$(field 3 once restart_pid)" -gt 4194304 ] || fail "$(svc show once)"
}

short_lease() {
	local before
	echo "-- a restart of the member may take longer than a short lease"
	run_worker steady 0
	host_on 3 config set host.lease 4s >/dev/null
	until_true 60 has_lease 4000
	before=$(pid_of steady)
	host_in 1 sh -c 'mkdir /run/systemd/system/blixard.service.d
		printf "[Service]\nExecStartPre=/bin/sleep 4.5\n" >/run/systemd/system/blixard.service.d/slow.conf
		systemctl daemon-reload; systemctl restart blixard'
	until_true 60 has_lease 4000
	[ "$(pid_of steady)" = "$before" ] || fail "the service was stopped"
	host_on 3 config set host.lease 10s >/dev/null
	until_true 60 has_lease 10000
}
has_lease() { [ "$(host_on 3 node show n1 -o json | jq .lease)" = "$1" ]; }

drain() {
	local waiter patient
	echo "-- the wait for a drain ends early only if nothing but local data is left"
	run_worker local 0 --data /srv/shared/local
	run_worker pinned 0
	host_on 3 --timeout 10m node drain n1 --wait &>"$dir/patient.log" &
	patient=$!
	host_on 3 node drain n1 --wait &>"$dir/drain.log" &
	waiter=$!
	until_true 30 says Failed host_on 3 node show n1 -o json
	sleep 3 # three polls of the command
	kill -0 "$waiter" || fail "it has given up on the other service: $(cat "$dir/drain.log")"
	svc stop pinned >/dev/null
	until_true 30 grep -q 'the drain has begun' "$dir/drain.log"
	wait "$waiter" && fail "the drain has succeeded"
	svc stop local >/dev/null
	wait "$patient" || fail "a wait with --timeout has ended early: $(cat "$dir/patient.log")"
	host_on 3 node undrain n1 >/dev/null
}

has_order() { host_in 1 systemctl is-active -q "blixard-order-$1.service"; }
reloads() { host_in 1 journalctl -q _PID=1 | grep -c Reloading; }
shutdown() {
	local before
	echo "-- a shutdown stops dependents first, and a slow release of shared data resets nothing"
	run_worker db 0 --stop-timeout 500ms --data /srv/shared/data,shared --parts volume.service
	run mid --shared --after db
	run_worker app 7 --stop-timeout 20s
	svc set app --after mid >/dev/null
	run_worker base 0
	run_worker top 0 --after base
	until_true 30 has_order top
	before=$(reloads)
	svc restart base --wait >/dev/null
	svc restart top --wait >/dev/null
	[ "$(reloads)" = "$before" ] || fail "an order has kept systemd from unloading a command"
	until_true 30 has_order app
	until_true 30 has_order mid
	: >"$dir/shared/log"
	host_shut_down 1
	grep -E '^(app|mid|db|volume) ' "$dir/shared/log" | uniq | diff - <(
		for name in app mid db volume; do printf '%s\n' "$name stops" "$name has stopped"; done
	) || fail "the stops were not orderly"
	[ "$(field 3 db seen)" = Stopped ] || fail "n1 has not reported the stop: $(svc status db)"
}

[ $# -gt 0 ] || set -- drain upgrade raised hung short_lease shutdown
for story; do "$story"; done
echo "OK: $*"
