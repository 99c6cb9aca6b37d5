#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# faults.sh [EVENT...]: a broken list, a dead client link and a full disk hit the host of an exclusive
# service, under the judge. scripts/demo-site has these and more events, with real servers, the default
# settings, and no allowance for load.
# shellcheck source-path=SCRIPTDIR disable=SC2119 # the installed unit has the arguments
BLX_LIVE_DIR=/tmp # /var of the hosts is another
here=$(dirname "$0")
. "$here/../lib.sh"
. "$here/../hosts.sh"
. "$here/../installed.sh"
. "$here/judge.sh"

load_ms=4000 # beyond each documented time, as other tests share the CPUs
floating=10.80.0.50
blixard() { host_on 1 --timeout 60s "$@" &>"$dir/command.log" || fail "blixard $*"; }

printf '%s\n' 'unit db.service' 'unit local.service' 'unit app.*.service' 'command /usr/bin/python3' "address $floating" >"$dir/units.list"
cat >"$dir/serve.py" <<-'END'
	import os, socket, sys
	server = socket.create_server(((sys.argv[3:] or [""])[0], int(sys.argv[2])))
	while True:
	    with server.accept()[0] as peer:
	        try:
	            peer.recv(4096)
	            peer.sendall(f"HTTP/1.0 200 OK\r\n\r\n{sys.argv[1]} {os.getpid()}".encode())
	        except OSError:
	            pass
END
echo judge-0123456789abcdef >"$dir/token"
chmod 644 "$dir/serve.py"
host_unit() { installed_unit "$1"; }
host_boot() {
	host_tokens=/var/lib/blixard/tokens
	install -m 600 "$dir/token" "$dir/h$1/state/tokens"
	installed_boot "$1" dns=0.0.0.0:8600 http=127.0.0.1:7480 http-tokens=$host_tokens
}

[ "$(id -u)" = 0 ] || cannot "hosts in namespaces need root"
disk_small 3
# The lease outlasts a restart of the member on a loaded machine.
first_times=(host.lease=8s health.degraded_after=6s health.failed_after=10s fence.margin=200ms)
hosts_up_with 8000
net_clients_up 3
judge_times 2000
judge_site 8600 '{
	"db": {"port": 5000, "address": "'$floating'", "request": "GET / HTTP/1.0\r\n\r\n", "answer": "\ndb (\\d+)$"},
	"local": {"port": 5002, "request": "GET / HTTP/1.0\r\n\r\n", "answer": "\nlocal (\\d+)$"},
	"app": {"port": 5001, "request": "GET / HTTP/1.0\r\n\r\n", "answer": "\napp (\\d+)$"}}'
serve=(/usr/bin/python3 -SI "$dir/serve.py")
check_ms=5000
check=(--check 'tcp=http,every=1s,timeout=1s,fall=4,restart_after=1s' --stop-timeout 2s)
blixard svc define db --address $floating/24 --ports http=5000 "${check[@]}" -- "${serve[@]}" db 5000
blixard svc start db --node n3
# No client reaches this one, so no report may offer it, during any event.
blixard svc define local --shared --on n1 --ports http=5002 "${check[@]}" -- "${serve[@]}" local 5002 127.0.0.1
blixard svc start local
blixard deploy define app --copies 3 --ports http=5001 "${check[@]}" --healthy-for 1s -- "${serve[@]}" app 5001

broken=()
judged() { # EVENT REPORT_MS RECOVERY_MS ARGUMENT...
	judge_end $(($2 + load_ms)) $(($3 + load_ms)) "${@:4}" || broken+=("$1")
	echo "$1: $figures"
}
led_by_n1() {
	host_on 1 cluster transfer n1 || true # it may lead already
	host_on 1 cluster status -o json | jq -e '.leader == "n1"'
}
db_on_n3() {
	until_true 60 led_by_n1
	host_back 3
	[ "$(field 1 db node)" = n3 ] || until_true 60 host_on 1 --timeout 30s svc migrate db --to n3 --wait
	judge_begin 'db=1 app=3'
}

event_list() {
	list_break 3
	until_true 30 judge_has_sampled $((judge_began + 2000))
	host_in 3 systemctl restart blixard-agentd blixard
	judged 'a broken list' "$list_ms" 0 'db=1 app=3' --cause '^critical.*n3.*(blixard.units|list)'
	list_mend 3
}
event_link() {
	net_clients_cut 3
	judged 'a dead link' $((check_ms + report_ms)) $((carrier_ms + move_ms + start_ms)) 'db=1 app=2' \
		--may-take n3 --cause 'n3.*carrier'
	host_on 1 svc ls --consistent -o json | jq -e 'any(.copy_of == "app" and .node == "n3" and .failures == 0
		and (.cause | test("eth1.*no carrier")))' >/dev/null ||
		fail "the copy on n3 was restarted, or does not name the link: $(host_on 1 svc ls)"
	net_clients_mend 3
}
event_disk() {
	disk_fill 3
	judged 'a full disk' "$expired_ms" $((failover_ms + start_ms)) 'db=1 app=2' --may-take n3 --cause 'disk of n3'
	disk_free 3
}

until_true 60 svc_runs 1 db n3
[ $# -gt 0 ] || set -- list link disk
for event in "$@"; do
	db_on_n3
	"event_$event"
done
[ ${#broken[@]} = 0 ] || fail "a rule is broken by: ${broken[*]}"
