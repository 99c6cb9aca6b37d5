#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# What the status of a service says about a pending restart, an election, and a lost quorum.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/live/hosts.sh
. "$(dirname "$0")/../hosts.sh"

hosts_up --election-timeout-ms 1000
b() { host_on 1 --timeout 60s "$@"; }
says() { [[ $(b "${@:2}" 2>&1) == *"$1"* ]]; } # TEXT WORD...
leads() { b cluster status -o json | jq -e ".leader == \"$1\""; }
make_leader() { leads "$1" || { b cluster transfer "$1" && leads "$1"; }; }
until_true 20 b kv get /:config/version
expect 0 "" b svc define web -- /bin/sleep 1000
expect 0 "" b vm define guest
expect 0 "" b svc start web --node n1 --wait

echo "-- a new command is pending until the restart"
! says pending svc status web || fail "a restart is pending at once"
expect 0 "" b svc set web -- /bin/sleep 2000
expect 0 "restart pending" b svc status web
expect 0 "restart pending" b svc ls
diagnosed "restart pending" b
prints svc-status b svc status web -o json
jq -e '.restart_pending and (has("stale") | not)' <<<"$printed"
expect 0 "" b svc restart web --wait
! says pending svc status web || fail "the restart is still pending"
! says NOTE svc ls || fail "the list still has a note"

echo "-- an election raises no alarm, unless it takes four election timeouts"
until_true 30 make_leader n2
net_cut 2
limit=$((SECONDS + 60))
until leads n1 >/dev/null || leads n3 >/dev/null; do
	said=$(b svc status web 2>&1) || [[ $said =~ \(([0-9]+)\ s\ ago\) && ${BASH_REMATCH[1]} -ge 4 ]] ||
		fail "during an election: $said"
	[ "$SECONDS" -lt "$limit" ] || fail "no leader is elected"
	sleep 0.1 # between two polls
done

echo "-- without a quorum, every view says that it is stale"
net_cut 3
until_true 30 says "this host's lease has expired" svc status web
expect 3 "no leader, as of 2" b svc status web
expect 3 "no leader, as of 2" b vm status guest
expect 3 "no leader, as of 2" b status web
for words in ls "svc ls" "svc show web" "svc owner web" "vm ls" "node ls" "node show n1" "place ls"; do
	read -ra verb <<<"$words"
	expect 0 "so it has stopped its exclusive services" b "${verb[@]}"
	b "${verb[@]}" -o json |
		jq -e '(.stale // first(.[]).stale) | .host_lease_expired and (.has_leader | not)'
done
prints svc-owner b svc owner web -o json

echo "-- with the quorum, the warning ends"
net_mend 2
net_mend 3
until_true 60 b svc status web
! says "no leader" svc ls || fail "the warning stays"
