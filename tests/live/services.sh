#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Services on three real systemds: run, restarted, stopped, moved; what is done behind the
# cluster's back; a member that is paused or killed; a host that dies, and comes back cut off. What
# the service itself writes down shows that there were never two.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"
. "$rig/faults.sh"
: "${BEAT:?the path of the beat program}"

hosts_up_quick --election-timeout-ms 300
beats=$dir/beats
touch "$beats"
for i in 1 2 3; do
	# It needs time to stop, so a start that does not wait for that shows as an overlap.
	printf '[Service]\nType=notify\nExecStart=%s %s slow-stop 200\n' "$BEAT" "$beats" \
		>"$dir/h$i/units/web.service"
	# At each boot, too: only the gate stands before it.
	ln -sf ../web.service "$dir/h$i/units/multi-user.target.wants/"
	host_in "$i" systemctl daemon-reload # as "systemctl enable" does
done
runs_on() { svc_runs 1 web "$1"; }
is_down() { [[ $(host_unit_is "$1" web.service) =~ ^(inactive|failed)$ ]]; } # failed: it was killed
has_failed() { [ "$(field 1 web failures)" -ge "$1" ]; } # TIMES

echo "-- defined, and started where it is wanted"
expect 4 "Service not found" host_on 1 svc start web
expect 0 "" host_on 1 svc define web --stop-timeout 3s
expect 0 "yes" host_on 3 svc can-run web --node n2
prints svc-can-run host_on 3 svc can-run web --node n2 -o json
expect 0 "Running on n2" host_on 1 --timeout 20s svc start web --node n2 --wait
[ "$(host_unit_is 2 web.service)" = active ] || fail "web is $(host_unit_is 2 web.service)"
expect 0 "" host_on 3 svc owner web --is n2
expect 1 "" host_on 3 svc owner web --is n1
soon 10 grep -Eq " [0-9]+ beat" "$beats" || fail "it has no epoch: $(tail -n 1 "$beats")"

echo "-- nowhere else, whoever starts it"
# The member stops a unit whose gate needs over 5 s. Such a start does not show the gate's answer.
is_skipped() { host_in 1 systemctl start web.service && [ "$(host_unit_is 1 web.service)" = inactive ]; }
until_true 20 is_skipped
! grep -q " h1 " "$beats" || fail "it ran on n1, too"

echo "-- stopped behind our back: seen, and started again"
"$BLIXARD" --socket "$dir/h1/sock" events --from 1 >"$dir/events" &
listener=$!
pids+=("$listener")
from=$(now_ms)
host_in 2 systemctl stop web.service
until_true 10 grep -q "not by the cluster" "$dir/events"
echo "seen after $(($(now_ms) - from)) ms"
kill "$listener"
until_true 10 runs_on n2

echo "-- a crash, and restarts"
host_in 2 systemctl kill -s SEGV web.service
until_true 10 has_failed 2
until_true 15 runs_on n2
expect 0 "" host_on 1 --timeout 20s svc restart web --wait

echo "-- moved"
fault_pause_init 2 # the state Stopping lasts until the command has shown it
host_on 1 --timeout 40s svc migrate web --to n3 --wait &>"$dir/migrate.log" &
mover=$!
until_true 20 grep -q Stopping "$dir/migrate.log"
fault_resume_init 2
wait "$mover" || fail "the migration has failed"
runs_on n3 || fail "it is $(field 1 web state) on $(field 1 web node)"
[ "$(host_on 1 migrate ls -o json)" = "{}" ] || fail "a migration is left"
expect 2 "is on n3" host_on 1 svc migrate web --to n3
printf '[Service]\nType=notify\nExecStart=/bin/false\n' >"$dir/h1/units/web.service"
host_in 1 systemctl daemon-reload
expect 1 "Failed to start on target" host_on 1 --timeout 30s svc migrate web --to n1 --wait
until_true 10 runs_on n3
printf '[Service]\nType=notify\nTimeoutStartSec=5min\nExecStart=/bin/sleep infinity\n' >"$dir/h1/units/web.service"
host_in 1 systemctl daemon-reload
prints svc-migrate host_on 1 svc migrate web --to n1 -o json
moves=$(jq -r .id <<<"$printed")
prints migrate-show host_on 1 migrate show "$moves" --consistent -o json
prints migrate-abort host_on 1 migrate abort "$moves" -o json
has_no_migration() { [ "$(host_on 1 migrate ls --consistent -o json)" = "{}" ]; }
until_true 15 has_no_migration
until_true 10 runs_on n3
cp "$dir/h2/units/web.service" "$dir/h1/units/web.service"
host_in 1 systemctl daemon-reload

for name in starts migration_starts failures; do
	for i in 1 2 3; do host_on 1 metrics "n$i"; done | grep "^blixard_service_${name}_total [1-9]" ||
		fail "no $name were counted"
done

echo "-- the member killed: it goes on, and is found again"
expect 0 "" host_on 1 svc set web --stop-timeout 300ms # for the failovers below
expect 0 "" host_on 1 --timeout 20s svc restart web --wait
before=$(grep -c "h3 .* start" "$beats")
host_in 3 systemctl kill -s KILL blixard.service
sleep 4.5 # longer than the lease of the killed member: nothing may happen
host_back 3
runs_on n3 || fail "it is $(field 1 web state)"
[ "$(grep -c "h3 .* start" "$beats")" = "$before" ] || fail "it was restarted"

echo "-- the member paused: the guard stops it, and it goes elsewhere"
hosts_fast
from=$(now_ms)
host_in 3 systemctl kill -s STOP blixard.service
until_true 10 is_down 3
echo "stopped after $(($(now_ms) - from)) ms"
until_true 20 runs_on 'n[12]'
echo "elsewhere after $(($(now_ms) - from)) ms"
host_in 3 systemctl kill -s CONT blixard.service
host_back 3

echo "-- its host dies: failover, and when"
node=$(field 1 web node)
asked=$([ "$node" = n1 ] && echo 2 || echo 1)
read -r term leader < <(host_on "$asked" cluster status -o json | jq -r '"\(.term) \(.leader)"')
[ "$leader" != "$node" ] || term=$((term + 1))
from=$(now_ms)
host_kill "$(number "$node")"
until_true 20 svc_runs "$asked" web "n[^${node#n}]"
took=$(($(now_ms) - from))
# max(health.failed_after, (lease + 2 stop) * 5/4 + margin), and a look, an election, a start.
echo "failover after $took ms; predicted 2200 ms and up to some 2000 more"
# Each further election makes the leader begin its wait again.
elections=$(($(host_on "$asked" cluster status -o json | jq .term) - term))
[ $took -lt $((6000 + 3000 * elections)) ] || fail "failover took $took ms, with $elections elections"
now=$(field "$asked" web node)
echo "-- the log and the history tell what became of it, and who asked for what"
for line in "node $node is Failed, it was" "service web goes from $node to $now, token [0-9]*: $node was lost" \
	"service web: an operator requested its start"; do
	grep -q "$line" "$dir/h$asked.log" || fail "n$asked does not tell: $line"
done
grep -qE "uid:0 asked to write /:services/web.*: done" "$dir"/h?.log || fail "nobody tells who asked"
host_on "$asked" migrate history -o json | jq -e \
	".records // . | map(select(.reason == \"failover\" and .from == \"$node\" and .to == \"$now\")) | length == 1" ||
	fail "the history has no failover: $(host_on "$asked" migrate history -o json)"

echo "-- it comes back cut off: nothing is started there"
host=$(number "$node")
net_cut "$host"
host_boot "$host"
sleep 3 # nothing may start
[ "$(host_unit_is "$host" web.service)" != active ] || fail "it was started on $node"
net_mend "$host"
host_back "$host"
hosts_quick

echo "-- taken from a node that nobody asks"
node=$(field $asked web node)
expect 5 "not on n9" host_on $asked svc reassign web --from n9
expect 0 "Running on" host_on $asked --timeout 20s svc reassign web --from "$node" --wait
[ "$(field $asked web node)" != "$node" ] || fail "it is on $node still"

echo "-- drained"
node=$(field $asked web node)
expect 0 "" host_on $asked --timeout 20s node drain "$node" --wait
until_true 10 svc_runs "$asked" web "n[^${node#n}]"
expect 0 "" host_on $asked node undrain "$node"

echo "-- stopped, and forgotten"
expect 5 "svc rm web: conflict: it can only be removed while it is stopped; run" \
	host_on $asked svc rm web
expect 0 "" host_on $asked --timeout 20s svc stop web --wait
for i in 1 2 3; do
	[ "$(host_unit_is $i web.service)" != active ] || fail "it runs on n$i still"
done
expect 0 "" host_on $asked svc rm web

"$(dirname "$0")/beats.py" "$beats" || fail "there were two"
echo "no two at once; nobody ran for (ms, from, to):"
"$(dirname "$0")/beats.py" --gaps "$beats"
