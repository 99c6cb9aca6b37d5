#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# What the verbs say when a wait is long, or a host is cut off.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/live/hosts.sh
. "$(dirname "$0")/../hosts.sh"

# shellcheck disable=SC2119 # the default settings
hosts_up
b() { host_on 1 --timeout 60s "$@"; }
says() { [[ $(b "${@:2}" 2>&1) == *"$1"* ]]; } # TEXT WORD...
n1_leads() { b cluster status -o json | jq -e '.leader == "n1"' || b cluster transfer n1; }
until_true 20 b kv get /:config/version
until_true 30 n1_leads

echo "-- a wait takes as long as the stop, and says what it waits for"
expect 0 "" b svc define slow --on n1 --stop-timeout 7s -- /bin/sh -c 'trap "" TERM; touch /run/deaf; exec sleep 1000'
expect 0 "" host_on 1 svc start slow --wait
until_true 20 host_in 1 test -e /run/deaf
host_on 1 svc stop slow --wait 2>"$dir/stop" &
stopper=$!
pids+=("$stopper")

echo "-- it ends if that cannot come"
expect 0 "" b svc define base -- /bin/sleep 1000
expect 0 "" b svc define upper --on n1 --after base -- /bin/sleep 1000
expect 6 "waits for base, which is stopped; no progress for 5s" host_on 1 svc start upper --wait
expect 0 "" b svc stop upper --wait
wait "$stopper" || fail "a stop of 7 s has failed: $(cat "$dir/stop")"
grep -q "^slow: it is being stopped" "$dir/stop" || fail "the stop says nothing: $(cat "$dir/stop")"

echo "-- a drain says why a service stays, and waits beyond its deadline"
expect 0 "" b svc define pinned --on n2 -- /bin/sleep 1000
expect 0 "" b svc start pinned --wait
expect_soon 6 "pinned fits on no other node" host_on 1 --timeout 2s node drain n2 --wait
expect 0 "" b node undrain n2
expect 0 "" host_on 1 node drain n2 --deadline 6s --wait
expect 0 "" b svc stop pinned --wait

echo "-- a confirmed stop of a shared service leaves no doubt"
expect 0 "" b svc define web --shared -- /bin/sleep 1000
expect 0 "" b svc start web --node n3 --wait
said=$(b svc stop web --wait 2>&1)
[ "${said##*$'\n'}" = "web: Stopped" ] || fail "the last line: $said"

echo "-- a shared service may still run on a host that is cut off"
expect 0 "" b svc start web --node n3 --wait
expect 0 "" b deploy define app --copies 1 --on n3 --healthy-for 0 --wait -- /bin/sleep 1000
expect 0 "" b svc define db --on n3 -- /bin/sleep 1000
expect 0 "" b svc start db --wait
expect 0 "" b config set health.failed_after 6s
net_cut 3
until_true 60 says "unknown; it was Running at its last report" status db
until_true 60 says "web may still run on n3" svc status web
expect 6 "web may still run on n3" b svc stop web --wait
expect 0 "web may still run on n3" b svc status web
diagnosed "web may still run on n3" b
is_nowhere() { b ls -o json | jq -e '.items[] | select(.name == "app") | .nodes == []'; }
until_true 20 is_nowhere

echo "-- a wait names the host, and its last line is its result"
site='{"services": {"pair": {"command": ["/bin/sleep", "1000"], "copies": 2, "ports": {"a": 81},
  "update": {"healthy_for": "3s", "shutdown_delay": "0s"}}}}'
names_n3() { [[ $(host_on 1 --timeout 4s apply - --wait <<<"$site" 2>&1) == *"the host n3 does not answer"* ]]; }
until_true 60 names_n3
expect 0 "" b deploy define stuck --copies 1 --on n2 -- /bin/sleep 1000
said=$(host_on 1 --timeout 2s deploy wait stuck 2>&1) && fail "it runs on a drained node"
[[ $said != *"n3 does not answer"* ]] || fail "the wait names a host that it does not need: $said"
expect 0 "" b deploy stop stuck
expect 0 "" b deploy scale pair 1 # n2 is drained
said=$(b restart pair --wait 2>&1)
[ "${said##*$'\n'}" = "deployment pair: all copies are ready" ] || fail "the last line: $said"

echo "-- so may a copy of a deployment"
expect 6 "app.1 may still run on n3" b stop app --wait
expect 6 "app.1 may still run on n3" b deploy wait app
expect 0 "may still run on n3" b status app --consistent
expect 0 "app.1 may still run on n3" b ls --consistent
expect 0 "it is stopped; start it" b restart app --wait
expect 0 "it is stopped; start it" b restart app

echo "-- a wait at a member without a quorum ends as soon as a request does"
expect 3 "leader" timeout 30 "$BLIXARD" --socket "$dir/h3/sock" svc stop pinned --wait

echo "-- the advice after a partial release works"
expect 6 "finish it with: blixard svc release pinned.service" host_on 1 svc rm pinned --release
expect 4 "blixard svc release UNIT" b svc rm pinned --release
net_mend 3
expect 0 "released pinned.service on n1, n2, n3" b svc release pinned.service
is_confirmed() { ! says "may still run" svc status web; }
until_true 60 is_confirmed
is_copy_confirmed() { ! says "may still run" ls; }
until_true 60 is_copy_confirmed
for name in web app; do expect 0 "" b stop $name --wait; done
