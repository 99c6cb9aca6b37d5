#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Sharded services on three real systemds. The rule comes and goes while a service runs. In between
# the service migrates, and its host dies while its slot moves. What the service itself writes down
# shows that there were never two.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"
: "${BEAT:?the path of the beat program}"

hosts_up_quick --election-timeout-ms 300
beats=$dir/beats
touch "$beats"
for i in 1 2 3; do
	printf '[Service]\nType=notify\nExecStart=%s %s\n' "$BEAT" "$beats" >"$dir/h$i/units/web.service"
	printf '[Service]\nExecStart=/bin/sleep infinity\n' >"$dir/h$i/units/side.service"
done
b() { host_on 1 --timeout 20s "$@"; }
starts() { grep -c " start" "$beats"; }
located() { b kv locate "$1" -o json | jq -r ".$2"; } # PATH FIELD

echo "-- the rule takes a running service along"
expect 0 "" b svc define web --stop-timeout 300ms
expect 0 "Running on n2" b svc start web --node n2 --wait
expect 0 "" b shard add svc /:services --groups 2 --wait
group=$(located /:services/web group)
[ "$group" != 0 ] && [ "$(located /:placement/web group)" = "$group" ] || fail "$(b shard map)"
expect 5 "its unit belongs to service web" b svc define twin --unit web.service
expect 0 "" b svc define side --stop-timeout 300ms
expect 0 "Running on n3" b svc start side --node n3 --wait
host_in 1 systemctl start web.service || true
[ "$(starts)" = 1 ] || fail "web was started $(starts) times"

echo "-- it migrates, and outlives its member"
expect 0 "" b svc migrate web --to n3 --wait
svc_runs 1 web n3 || fail "it is $(field 1 web state) on $(field 1 web node)"
host_in 3 systemctl kill -s KILL blixard.service
host_back 3
expect 0 "" b svc restart side --wait # so the new run of the member acts on services
[ "$(starts)" = 2 ] || fail "web was started $(starts) times"

echo "-- the group of a job confirms its success to a host, and to the leader of the deployments"
for i in 1 2 3; do
	printf '[Service]\nExecStart=/bin/true\n' >"$dir/h$i/units/schema.service"
	cp "$dir/h$i/units/side.service" "$dir/h$i/units/one.service"
	cp "$dir/h$i/units/side.service" "$dir/h$i/units/many.service"
done
cat >"$dir/site.yaml" <<-'YAML'
	jobs: {schema: {unit: schema.service}}
	services:
	  one: {wanted: running, unit: one.service, after: [schema], stop_timeout: 300ms}
	  many: {copies: 1, unit: many.service, after: [schema], update: {healthy_for: 0s}}
YAML
b apply "$dir/site.yaml" --wait >/dev/null || fail "$(b ls)"
expect 0 "" b svc stop one --wait

echo "-- its host dies while its slot moves"
from=$(now_ms)
expect 0 "" b shard move svc "$(located /:services/web slot)" $((3 - group))
host_kill 3
until_true 40 svc_runs 1 web 'n[12]'
until_true 40 svc_runs 1 side 'n[12]'
echo "failover after $(($(now_ms) - from)) ms"
host_boot 3
host_back 3

echo "-- drained, and back in group 0"
node=$(field 1 web node)
expect 0 "" b node drain "$node" --wait
until_true 10 svc_runs 1 web "n[^${node#n}]"
before=$(starts)
expect 0 "" b shard rm svc --wait
expect 0 "" b svc stop side --wait
[ "$(located /:services/web group)" = 0 ] && [ "$(starts)" = "$before" ] || fail "web was disturbed"
expect 0 "" b svc stop web --wait
expect 0 "" b svc rm web

"$(dirname "$0")/beats.py" "$beats" || fail "there were two"
