#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A service that runs a program periodically, as its child: the runs never overlap, also if the service migrates or its
# host is cut off during a run.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/live/hosts.sh
. "$(dirname "$0")/../hosts.sh"

cat >"$dir/every" <<'SCRIPT'
#!/bin/sh
period=$1; shift
while sleep $((period - $(date +%s) % period)); do "$@"; done
SCRIPT
# All hosts share the lock. The job outlasts its period, and ignores SIGTERM.
cat >"$dir/job" <<SCRIPT
#!/bin/sh
trap '' TERM
exec 9>>"$dir/runs"
flock -n 9 || echo overlap >&9
echo "\$BLIXARD_NODE" >&9
sleep 1000 # the work
SCRIPT
chmod +x "$dir/every" "$dir/job"

first_times=(host.lease=3s)
hosts_up --election-timeout-ms 500
b() { host_on 1 --timeout 60s "$@"; }
last_run_is() { tail -n 1 "$dir/runs" | grep -x "$1"; }

expect 0 "" b svc define job --stop-timeout 1s -- "$dir/every" 1 "$dir/job"
expect 0 "" b svc start job --node n1 --wait
until_true 20 last_run_is n1

echo "-- a migration during a run"
expect 0 "" b svc migrate job --to n2 --wait
until_true 20 last_run_is n2

echo "-- a partition during a run"
hosts_lease 3000
b config set health.degraded_after 2s >/dev/null
b config set health.failed_after 3s >/dev/null
net_cut 2
until_true 60 last_run_is 'n[13]'
! grep overlap "$dir/runs" || fail "runs have overlapped: $(cat "$dir/runs")"
echo "ok: runs on $(xargs <"$dir/runs")"
