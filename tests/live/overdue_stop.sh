#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A service is started again while its stop hangs. The host still kills the unit when the stop is overdue.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"

hosts_up_quick --election-timeout-ms 300
b() { host_on 1 --timeout 30s "$@"; }
main_pid() { host_in 1 systemctl show -P MainPID web.service; }
is_stopping() { [ "$(host_unit_is 1 web.service)" = deactivating ]; }
runs_anew() { [ "$(host_unit_is 1 web.service)" = active ] && [ "$(main_pid)" != "$1" ]; }

printf '%s\n' '[Service]' 'ExecStart=/bin/sleep infinity' KillSignal=SIGCONT TimeoutStopSec=infinity \
	>"$dir/h1/units/web.service"
host_in 1 systemctl daemon-reload
b svc define web --unit web.service --shared --on n1 --stop-timeout 1s
b svc start web --wait
old=$(main_pid)

b svc stop web
until_true 30 is_stopping
b svc start web
until_true 20 runs_anew "$old"
until_true 30 b svc status web
echo "overdue_stop: ok"
