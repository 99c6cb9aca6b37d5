#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The copies of a deployment on three hosts, as dig, Prometheus, a watch and a rendered file find
# them: while they come and go, and without a quorum.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"
PATH=$(cd "$(dirname "$0")/../.." && pwd)/build-tools/usr/bin:$PATH
hash dig prometheus || cannot "there is no dig or no Prometheus: run scripts/deps ci"

(umask 077 && openssl rand -hex 16 >"$dir/token")
cat >"$dir/serve.py" <<-'END'
	import socket
	server = socket.create_server(("", 8080))
	while True:
	    with server.accept()[0] as client:
	        try:
	            client.recv(4096)
	            client.sendall(b"HTTP/1.0 200 OK\r\nContent-Type: text/plain; version=0.0.4\r\n\r\napp_up 1\n")
	        except OSError:
	            pass
END
hosts_up_quick --election-timeout-ms 300 --dns 0.0.0.0:8600 --http 127.0.0.1:8500 --http-tokens "$dir/token"
in_net() { ip netns exec "${net}1" "$@"; }
ask() { in_net dig -r +tries=1 +time=2 -p 8600 @"${server:-127.0.0.1}" "$@"; }
records() { ask +short "$@" | sort | xargs; }
has_records() { [ "$(records "${@:2}")" = "$1" ]; } # RECORDS ARGUMENT...
get() { in_net curl -q --noproxy '*' -sS "$@"; }

cat >"$dir/prometheus.yml" <<END
scrape_configs:
  - job_name: services
    scrape_interval: 1s
    http_sd_configs:
      - url: http://127.0.0.1:8500/api/targets/http
        refresh_interval: 1s
        authorization: {type: Bearer, credentials_file: $dir/token}
    relabel_configs:
      - {source_labels: [__meta_blixard_service], target_label: job}
      - {source_labels: [__meta_blixard_node], target_label: node}
END
cat >"$dir/app.tmpl" <<'END'
{{range app http}}
server {{endpoint}};
{{else}}
none
{{end}}
END
ip netns exec "${net}1" prometheus --config.file "$dir/prometheus.yml" --storage.tsdb.path "$dir/tsdb" \
	--web.listen-address 127.0.0.1:9090 >"$dir/prometheus.log" 2>&1 &
pids+=($!)

echo "-- nothing is found before the service exists"
expect 0 NXDOMAIN ask app.service.blixard
expect 4 "no service or deployment app" host_on 1 svc endpoints app
expect 0 updated host_on 1 svc render "$dir/app.tmpl" "$dir/app.conf"
chmod 640 "$dir/app.conf"
expect 0 "" host_on 1 svc render "$dir/app.tmpl" "$dir/app.conf" -- false # it is up to date
expect 1 "ended with status 1" host_on 1 svc render "$dir/app.tmpl" "$dir/other.conf" -- false
expect 2 "the template itself" host_on 1 svc render "$dir/app.tmpl" "$dir/app.tmpl"
"$BLIXARD" --socket "$dir/h1/sock" svc endpoints app --port http --watch -o json >"$dir/watch" &
watch=$!
# Its command fails until there is a directory, and must then be run again.
"$BLIXARD" --socket "$dir/h1/sock" svc render "$dir/app.tmpl" "$dir/app.conf" --watch -- \
	cp "$dir/app.conf" "$dir/loaded/app.conf" >"$dir/render.log" 2>&1 &
render=$!
pids+=("$watch" "$render")
until_true 10 grep -q "ended with status" "$dir/render.log"
mkdir "$dir/loaded"
is_loaded() { [ "$(sort "$dir/loaded/app.conf" | xargs)" = "$1" ]; }
is_watched() { [ "$(tail -n 1 "$dir/watch" | jq -r '.endpoints[].address' | sort | xargs)" = "$1" ]; }
until_true 10 is_loaded none

echo "-- three copies"
# A copy that stands still for a second on a busy machine stays ready.
host_on 1 --timeout 60s deploy define app --copies each-node --ports http=8080,admin=9000 \
	--check http=/,port=http,every=300ms,timeout=300ms,fall=7,ready_only=true \
	--healthy-for 0s --wait -- /usr/bin/python3 -SI "$dir/serve.py" >/dev/null
all="10.79.0.1 10.79.0.2 10.79.0.3"
until_true 10 has_records "$all" app.service.blixard
has_records "$all" +tcp App.Service.Blixard || fail "by TCP: $(ask +tcp app.service.blixard)"
server=10.79.0.3 until_true 10 has_records "$all" app.service.blixard
ip -n "${net}3" addr add 10.79.0.33/24 dev eth0
server=10.79.0.33 has_records "$all" app.service.blixard || fail "the answer comes from another address"
expect 4 'app has no port "htp"; it has ' host_on 1 svc endpoints app --port htp
prints svc-endpoints host_on 1 svc endpoints app -o json
jq -e '.endpoints | length == 6' <<<"$printed" >/dev/null || fail "not two ports for each copy"
second=$(jq -r 'first(.endpoints[] | select(.node == "n2")).instance' <<<"$printed")
expect 0 "1 1 8080 $second.service.blixard." records SRV _http._tcp.app.service.blixard
[ "$(records SRV app.service.blixard | wc -w)" = 24 ] || fail "$(ask SRV app.service.blixard)"
has_records 10.79.0.2 "$second.service.blixard" || fail "a copy has no name"
firsts=$(ask +noall +answer app.service.blixard{,,,,,,,,,,,,,,,,,,,} | awk 'NR % 3 == 1 { print $5 }' | sort -u)
[ "$(wc -l <<<"$firsts")" -gt 1 ] || fail "$firsts is always the first"
expect 0 "ANSWER: 0" ask AAAA app.service.blixard
expect 0 REFUSED ask example.invalid
until_true 10 is_watched "$all"
until_true 10 is_loaded "server 10.79.0.1:8080; server 10.79.0.2:8080; server 10.79.0.3:8080;"
[ "$(stat -c %a "$dir/app.conf")" = 640 ] || fail "the file has lost its mode"

echo "-- names match in any case, and the names above them exist"
host_on 1 svc define Api.Prod --ports http=8081 --on n2 -- /bin/sleep 1000 >/dev/null
host_on 1 deploy define Shop --copies 1 --ports http=8082 --on n3 -- /bin/sleep 1000 >/dev/null
host_on 1 --timeout 60s svc start Api.Prod --wait >/dev/null
until_true 10 has_records 10.79.0.2 aPI.prod.service.blixard
until_true 30 has_records 10.79.0.3 shop.service.blixard
target=$(records SRV _http._tcp.SHOP.service.blixard)
until_true 10 has_records 10.79.0.3 "${target##* }"
expect 0 "status: NOERROR" ask prod.service.blixard
expect 0 NXDOMAIN ask api.service.blixard
expect 0 service.blixard. records NS service.blixard
host_on 1 svc define API.prod --ports http=8083 -- /bin/sleep 1000 >/dev/null
diagnosed "Api.Prod and API.prod differ only in case" host_on 1
has_records 10.79.0.2 api.prod.service.blixard || fail "a new service has taken the name"
host_on 1 --timeout 60s svc stop Api.Prod --wait >/dev/null
host_on 1 --timeout 60s deploy stop Shop --wait >/dev/null

echo "-- Prometheus scrapes them"
expect 0 "Bearer" get http://127.0.0.1:8500/api/targets
holds() { [[ $(get --data-urlencode "query=$1" http://127.0.0.1:9090/api/v1/query) == *'"result":[{'* ]]; }
until_true 60 holds 'count(sum by (node) (app_up{job="app"})) == 3 and count(up) == 3'

echo "-- a copy that hangs is left out, until it answers again"
pid=$(host_in 2 systemctl show -P MainPID "$second.service")
host_in 2 kill -STOP "$pid"
from=$(now_ms)
until_true 10 has_records "10.79.0.1 10.79.0.3" app.service.blixard
echo "out of DNS after $(($(now_ms) - from)) ms, with seven probes of 300 ms"
until_true 10 is_watched "10.79.0.1 10.79.0.3"
until_true 10 is_loaded "server 10.79.0.1:8080; server 10.79.0.3:8080;"
host_in 2 kill -CONT "$pid"
until_true 10 has_records "$all" app.service.blixard

echo "-- a label gives a node another address, also a host name"
host_on 1 node label n2 service-address=fd79::2 >/dev/null
until_true 10 has_records fd79::2 AAAA app.service.blixard
until_true 10 grep -qF "[fd79::2]:8080" "$dir/loaded/app.conf"
host_on 1 node label n2 service-address=localhost >/dev/null
until_true 10 has_records 127.0.0.1 "$second.service.blixard"
host_on 1 node label n2 service-address=10.79.0.2 >/dev/null

echo "-- a silent node is left out, and the answers outlast the quorum"
host_on 1 config set health.failed_after 1h >/dev/null # so that n3 keeps its copy
net_cut 3
until_true 20 has_records "10.79.0.1 10.79.0.2" app.service.blixard
net_cut 2
has_no_quorum() { ! host_on 1 --timeout 1s svc endpoints app --consistent; }
until_true 20 has_no_quorum
has_records "10.79.0.1 10.79.0.2" app.service.blixard || fail "$(ask app.service.blixard)"
is_stale() { [[ $(ask app.service.blixard) == *"Stale Answer"* ]]; }
until_true 20 is_stale
has_records "10.79.0.1 10.79.0.2" app.service.blixard || fail "outdated: $(ask app.service.blixard)"
prints svc-endpoints host_on 1 svc endpoints app -o json
jq -e '.stale and ([.endpoints[].node] | unique) == ["n1", "n2"]' <<<"$printed" >/dev/null || fail "n3 is back"
expect 0 10.79.0.2 host_on 1 svc endpoints app
expect 0 10.79.0.2:9000 get -H "Authorization: Bearer $(cat "$dir/token")" http://127.0.0.1:8500/api/targets

kill "$watch" "$render"
wait "$watch" || fail "the watch did not end well"
wait "$render" || fail "the rendering did not end well"
[ -z "$(uniq -d "$dir/watch")" ] || fail "the watch has repeated a list"
