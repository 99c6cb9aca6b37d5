#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The address of a deployment on three hosts whose members are not root. A judge beside the switch
# follows the address, and asks the copy behind it. The gaps are printed, and not bounded.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"
. "$(dirname "$0")/installed.sh"

vip=10.79.0.50
cat >"$dir/units.list" <<-LIST
	unit lb.service
	address $vip
	address 10.81.0.50
LIST
# It answers the judge by UDP, from the floating address, and its check by HTTP.
cat >"$dir/serve.py" <<-END
	import select, socket
	udp = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
	udp.setsockopt(socket.SOL_IP, 15, 1)  # IP_FREEBIND
	udp.bind(("$vip", 7))
	tcp = socket.create_server(("", 80))
	while True:
	    for ready in select.select([udp, tcp], [], [])[0]:
	        try:
	            if ready is udp:
	                udp.sendto(socket.gethostname().encode(), udp.recvfrom(64)[1])
	            else:
	                with tcp.accept()[0] as peer:
	                    peer.recv(1000)
	                    peer.sendall(b"HTTP/1.0 200 OK\r\n\r\n")
	        except OSError:
	            pass
END
host_unit() { # I
	installed_unit "$1"
	printf '[Service]\nExecStart=/usr/bin/python3 -SI %s\n' "$dir/serve.py" >"$dir/h$1/units/lb.service"
}
host_boot() { installed_boot "$1"; }
# shellcheck disable=SC2119 # the installed unit has the arguments
hosts_up
hosts_set "failover.time=${BLX_FAILOVER_TIME:-8s}" # a busy machine stalls for longer than 3 s allow
ip -n "${net}sw" addr add 10.79.0.100/24 dev br0
mapfile -t inits < <(cat "$dir"/h[123]/init)
ip netns exec "${net}sw" "$(dirname "$0")/address_judge.py" $vip 7 "${inits[@]}" >"$dir/vip.log" &
judge=$!
pids+=("$judge")

described() { host_on "${asked:-1}" deploy status lb -o json | jq -r "$1" || true; }
answering() { awk '$2 == "gap" { host = $4 } END { print substr(host, 2) }' "$dir/vip.log"; }
is_served() { [ "$(described '.address | .node + .cause')" = "n$(answering)" ]; }
has_left() { [ "$(answering)" != "$1" ] && is_served; } # I
moves() { grep -c ' has ' "$dir/vip.log"; }
await_move() { # WHAT
	until_true 60 has_left "$holder"
	holder=$(answering)
	echo "$1: a client had no answer for $(awk '$2 == "gap" { ms = $3 } END { print ms }' "$dir/vip.log") ms"
}
settle() { expect 0 "" host_on 1 --timeout 90s deploy wait lb; }

echo "-- a ready copy gets the address, and all tell where it is"
cat >"$dir/site.json" <<-END
	{"services": {"lb": {"copies": "each-node", "address": "$vip/24", "ports": {"http": 80},
	  "check": "http=/,every=1s,fall=2,timeout=300ms,ready_only",
	  "update": {"healthy_for": "500ms", "shutdown_delay": "0s"}}}}
END
expect 0 "" host_on 1 --timeout 90s apply -f "$dir/site.json" --wait
until_true 10 is_served
holder=$(answering)
expect 0 "$vip/24 on n$holder, with lb." host_on 1 deploy status lb
expect 0 "$vip" host_on 1 svc endpoints lb.address
expect 5 "belongs to deployment lb" host_on 1 svc define odd --address $vip
expect 5 "blixard deploy set lb" host_on 1 svc rm lb.address
for verb in "svc ls" "svc ls -o json" dump "svc endpoints lb" "apply -f $dir/site.json --prune --dry-run"; do
	# shellcheck disable=SC2086 # the words of a verb
	said=$(host_on 1 $verb)
	[[ $said != *lb.address* ]] || fail "$verb shows the service of the address: $said"
done
expect 0 "allows all services" host_on "$holder" node check-list "$dir/units.list"

echo "-- a copy that hangs loses it, and does not get it back"
hung=$holder
host_in "$hung" systemctl kill -s STOP lb.service
await_move "a hang"
expect 1 "has no ready copy of lb" host_on 1 svc can-run lb.address --node "n$hung"
expect 0 yes host_on 1 svc can-run lb.address --node "n$holder"
host_in "$hung" systemctl kill -s CONT lb.service
settle
[ "$(moves)" = 2 ] || fail "the address has moved again: $(cat "$dir/vip.log")"

echo "-- a rollout moves it once"
expect 0 "" host_on 1 --timeout 90s deploy restart lb --wait
await_move "a rollout"
[ "$(moves)" = 3 ] || fail "the address has moved again: $(cat "$dir/vip.log")"

echo "-- it leaves a host whose list no longer allows it, and the doctor says why it is nowhere"
for i in 1 2 3; do host_in $i sed -i '/^address/d' /etc/blixard.units; done
forbids() { host_on 1 kv get "/:units/n$1" | grep -q Forbidden; } # I
for i in 1 2 3; do [ $i = "$holder" ] || until_true 30 forbids $i; done
expect 0 "" host_on 1 --timeout 60s node drain "n$holder" --wait
diagnosed "of the deployment lb is nowhere" host_on 1
expect 1 "has a ready copy, but does not allow the address" host_on 1 deploy status lb
host_on 1 node undrain "n$holder" >/dev/null
for i in 1 2 3; do [ $i = "$holder" ] || host_in $i cp "$dir/units.list" /etc/blixard.units; done
await_move "a forbidden address"
for i in 1 2 3; do host_in $i cp "$dir/units.list" /etc/blixard.units; done
settle

echo "-- a host that is cut off loses it before another one gets it"
cut=$holder asked=$((holder % 3 + 1))
net_cut "$cut"
await_move "a lost host"
net_mend "$cut"
host_back "$cut"
settle

echo "-- a stop leaves nothing"
expect 0 "" host_on 1 --timeout 30s deploy stop lb --wait
[[ $(ip -n "$net$holder" addr show) != *" $vip/"* ]] || fail "the address has outlasted the deployment"

echo "-- with an address in no network of the hosts, ready copies serve nobody"
sed -i "s|$vip/24\"|10.81.0.50/24\", \"wanted\": \"running\"|" "$dir/site.json"
expect 0 "" host_on 1 apply "$dir/site.json"
cause="cannot serve the address: there is no interface in the network of 10.81.0.50/24"
is_down() { [[ $(described '.verdict + " " + .cause') == "Down its address: "*"$cause" ]]; }
until_true 60 is_down
is_listed_down() { host_on 1 ls | grep -E "^lb +deployment +Down .*$cause"; }
until_true 30 is_listed_down
expect_soon 6 "$cause" host_on 1 --timeout 2s apply "$dir/site.json" --wait
diagnosed "Choose an address in a network of that host" host_on 1
expect 0 "" host_on 1 --timeout 30s deploy stop lb --wait
expect 0 "" host_on 1 deploy rm lb
kill "$judge" || fail "the judge has ended early"
! grep twice "$dir/vip.log" || fail "two hosts had the address at once"
