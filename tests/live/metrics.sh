#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The metrics count what happens, are those of the documentation, and work with a real Prometheus.
. "$(dirname "$0")/lib.sh"
root=$(cd "$(dirname "$0")/../.." && pwd)
PATH=$root/build-tools/usr/bin:$PATH
hash prometheus promtool || { echo "there is no Prometheus: run scripts/deps"; exit 77; }

(umask 077 && openssl rand -hex 16 >"$dir/token")
found a b c
targets=
for name in a b c; do
	http=127.0.0.1:$(port)
	targets+="'$http',"
	member "$name" --http "$http" --http-tokens "$dir/token"
done
cat >"$dir/prometheus.yml" <<END
rule_files: [$root/data/prometheus/alerts.yml]
scrape_configs:
  - job_name: blixard
    scrape_interval: 1s
    authorization: {credentials_file: $dir/token}
    static_configs: [targets: [$targets]]
END
prometheus=127.0.0.1:$(port)
prometheus --config.file "$dir/prometheus.yml" --storage.tsdb.path "$dir/tsdb" \
	--web.listen-address "$prometheus" >"$dir/prometheus.log" 2>&1 &
pids+=($!)
for name in a b c; do settled "$name"; done
holds() {
	[[ $(curl -q --noproxy '*' -sS --data-urlencode "query=$1" "http://$prometheus/api/v1/query") == *'"result":[{'* ]]
}

echo "-- the alerts fire when they should"
expect 0 SUCCESS promtool test rules "$root/tests/live/alerts_test.yml"

echo "-- each write counts once, whichever member it came to"
for name in a b c; do
	on "$name" kv put "/$name" 1 >/dev/null
	expect 5 "" on "$name" kv put "/$name" 2 --if-absent
done
until_true 20 on a cluster transfer # a successor with a slow disk may miss its turn
until_true 30 holds 'sum(up) == 3'
! holds 'sum(up) == 4' || fail "every query holds"
until_true 10 holds 'sum(blixard_requests_total{operation="write", subject="user"}) == 6'
until_true 10 holds 'sum(blixard_elections_won_total) >= 2'
until_true 10 holds 'sum(blixard_elections_started_total - blixard_elections_lost_total) ==
	sum(blixard_elections_won_total)'
until_true 10 holds 'sum(blixard_commit_duration_seconds_count) >= 6'
until_true 10 holds 'sum(blixard_commit_duration_seconds_sum) > 0 < 60'
until_true 10 holds 'count(blixard_log_sync_duration_seconds_count >= 3) == 3'
until_true 10 holds 'count(abs(blixard_peer_clock_offset_seconds) <= blixard_peer_clock_error_seconds) == 6'

echo "-- each panel of the dashboard has data, and each alert has its metrics"
while read -r query; do
	query=${query//\$job/blixard}
	until_true 10 holds "${query//\$__rate_interval/1m}"
done < <(jq -r '.panels[].targets[].expr' "$root/data/prometheus/grafana.json")
on a metrics b >"$dir/scrape"
grep -q 'member_info{member="b"' "$dir/scrape" || fail "these are not the metrics of b"
for name in $(grep -o 'blixard_[a-z_]*' "$root/data/prometheus/alerts.yml"); do
	grep -q "^# TYPE ${name%_bucket} " "$dir/scrape" || fail "there is no metric $name"
done
expect 4 "no member" on a metrics nobody

echo "-- names and types are by the conventions, and as documented"
promtool check metrics <"$dir/scrape" || fail "promtool finds fault with the metrics"
"$root/scripts/metrics-page" <"$dir/scrape" | diff "$root/docs/reference/metrics.md" - ||
	fail "docs/reference/metrics.md differs: see scripts/metrics-page"
