#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# unit_supervisor.sh PROGRAM: the example keeps the units of a real systemd running.
# shellcheck disable=SC2034 # lib.sh reads it
BLX_LIVE_DIR=/tmp # the host has a /var of its own
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../hosts.sh"
program=$(realpath "$1")

unit() { printf '%s\n' '[Service]' "${@:2}" >"$dir/h1/units/$1.service"; } # NAME LINE...
said() { until_true 60 grep -qx "$1" "$dir/h1.log"; }                      # LINE
web_is_reported() {
	grep -x "web.service: running as process $(host_in 1 systemctl show -P MainPID web)" "$dir/h1.log"
}

trap hosts_down EXIT
[ "$(id -u)" = 0 ] || cannot "hosts in namespaces need root"
net_up 1 || cannot "no network namespaces can be made"
mkdir -p "$dir/h1/units"
unit web 'ExecStart=/bin/sleep infinity'
# It fails five times, which is systemd's own limit of starts, and records the time of each start.
cat >"$dir/flaky" <<-END
	date +%s%3N >>$dir/starts
	[ \$(wc -l <$dir/starts) -gt 5 ] && exec sleep infinity
	exit 3
END
unit flaky "ExecStart=/bin/sh $dir/flaky"
unit supervisor "ExecStart=$program system web.service flaky.service" "StandardOutput=append:$dir/h1.log" \
	"Environment=LD_LIBRARY_PATH=${LD_LIBRARY_PATH:-}" TimeoutStopSec=60
host_boot 1 || cannot "the host does not boot"
host_in 1 systemctl start supervisor

echo "-- a killed unit is restarted"
until_true 60 web_is_reported
host_in 1 systemctl kill --signal=KILL web
said "web.service: signal: signal KILL; restart in 100 ms"
until_true 60 web_is_reported

echo "-- the delay of a failing unit doubles"
until_true 60 awk 'END { exit NR < 6 }' "$dir/starts"
delays=$(sed -n 's/^flaky.service: .*exit.code.*; restart in \(.*\) ms/\1/p' "$dir/h1.log" | xargs)
[ "$delays" = "100 200 400 800 1600" ] || fail "the delays are $delays"
awk 'NR > 1 && $1 - last < 25 * 2 ^ NR { exit 1 } { last = $1 }' "$dir/starts" ||
	fail "a restart came early: $(xargs <"$dir/starts")"

echo "-- SIGTERM stops the units, the last one first"
host_in 1 systemctl stop supervisor
[ "$(tail -n 2 "$dir/h1.log" | xargs)" = "flaky.service: shut down web.service: shut down" ] ||
	fail "the units were not shut down in order"
expect 3 $'inactive\ninactive' host_in 1 systemctl is-active web flaky
expect 0 success host_in 1 systemctl show -P Result supervisor
