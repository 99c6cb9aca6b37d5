#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Three copies on real systemds go through a rollout, a version that crashes, and a drain, while a
# client asks them. Then a stock unit runs on each node that has it.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/live/hosts.sh
. "$(dirname "$0")/hosts.sh"

# shellcheck disable=SC2119 # the default settings
hosts_up
cp "$(dirname "$0")/deploy.py" "$dir/"
python=$(realpath "$(command -v python3)")
for i in 1 2 3; do
	for version in v1 v2; do
		printf '[Service]\nType=notify\nExecStart=%s -S %s serve %s\n' "$python" "$dir/deploy.py" \
			$version >"$dir/h$i/units/app-$version@.service"
	done
done
for i in 1 2; do printf '[Service]\nExecStart=/bin/sleep infinity\n' >"$dir/h$i/units/web.service"; done

deploy() { host_on 2 --timeout 90s deploy "$@"; }
shows() { [ "$(deploy status "$1" --consistent -o json | jq -r "$2")" = "$3" ]; } # NAME FILTER TEXT
ready_on='[.copies[] | select(.ready) | .node] | sort | join(" ")'

# Prints what the client has seen since the last call, and fails if that is too little.
seen=0
report() { # EVENT
	local lines failed least
	lines=$(tail -n "+$((seen + 1))" "$dir/requests")
	seen=$((seen + $(wc -l <<<"$lines")))
	failed=$(grep -c '^failed' <<<"$lines" || true)
	least=$(awk '$1 == "ready" { print $2 }' <<<"$lines" | sort -n | sed -n 1p)
	echo "$1: $(($(now_ms) - from)) ms, $(grep -c '^answer' <<<"$lines") answers," \
		"$failed failed requests, at least $least ready copies"
	if [ "$failed" != 0 ] || [ "$least" -lt 2 ]; then fail "$1 has disturbed the client"; fi
	kill -0 "$client" || fail "the client has ended"
	from=$(now_ms)
}

expect 0 "" deploy define app --copies 3 --unit app-v1@.service --max-per-node app=1 \
	--healthy-for 1s --shutdown-delay 2s --wait
shows app "$ready_on" "n1 n2 n3" || fail "the copies are not spread"
expect 5 "use \"blixard deploy set app\"" host_on 2 svc define app.1 -- /bin/sleep 5
touch "$dir/requests"
ip netns exec "${net}2" "$python" -S "$dir/deploy.py" poll "$dir/requests" \
	"$BLIXARD" --socket "$dir/h2/sock" deploy status app -o json &
client=$!
pids+=("$client")

from=$(now_ms)
expect 0 "app-v2@.service" deploy set app --unit app-v2@.service --wait
expect 5 "a copy stays on its node" host_on 2 svc migrate app.1 --to n2
report "a rollout of 3 copies"
[ "$(grep '^answer' "$dir/requests" | tail -n 3 | sort -u)" = "answer v2" ] || fail "v1 still answers"

# Without a check, the command would count as ready for as long as it runs.
expect 1 "version 3 has failed: app.1 has failed 2 times" deploy set app --reset unit \
	--ports app=8080 --check tcp=app --failures-max 2 --wait -- /bin/sh -c 'sleep 0.5; exit 1'
until_true 20 shows app '.rollout + " " + (.settled | tostring)' "Reverted true"
report "a version that crashes"
expect 0 "Revert (as 2)" deploy history app
expect 0 "last failure" deploy status app
host_on 2 dump -o json >"$dir/site.json"
jq -e '.services | keys == ["app"]' "$dir/site.json" >/dev/null || fail "the dump has the copies"
expect 0 "no changes" host_on 2 apply "$dir/site.json" --prune

expect 0 "" host_on 2 --timeout 30s node drain n1 --wait
report "a drain"
expect 0 "" host_on 2 node drain n3
until_true 20 shows app .waits_for Minimum
diagnosed "the deployment app waits" host_on 2
shows app "$ready_on" "n2 n3" || fail "a second drain has broken the minimum"
for node in n1 n3; do expect 0 "" host_on 2 node undrain $node; done
expect 0 "" deploy start app --wait
report "a second drain, which waits"
kill "$client"

echo "-- a stock unit, which n3 lacks"
expect 0 "" deploy define web --copies each-node --healthy-for 0 --shutdown-delay 0 --wait
shows web "$ready_on" "n1 n2" || fail "web does not run where it is installed"
before=$(host_in 1 systemctl show -P InvocationID web.service)
expect 0 "" deploy restart web --wait
[ "$(host_in 1 systemctl show -P InvocationID web.service)" != "$before" ] || fail "web was not restarted"
shows web "$ready_on" "n1 n2" || fail "web does not run after its restart"
expect 5 "only be removed while it is stopped" deploy rm web
expect 0 "" deploy stop web --wait
for i in 1 2; do [ "$(host_unit_is $i web.service)" != active ] || fail "web runs on n$i still"; done
expect 0 "" deploy rm web
echo OK
