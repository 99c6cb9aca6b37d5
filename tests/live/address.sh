#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Floating addresses on three hosts whose members are not root. A judge beside the switch follows
# each address, and asks the service behind it.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"
. "$(dirname "$0")/installed.sh"

v4=10.79.0.50 v6=fd79::50
cat >"$dir/units.list" <<-LIST
	unit v?.service
	unit odd.service
	command /usr/bin/python3
	command /bin/sleep
	address 10.79.0.48/28
	address 10.80.0.1
	address fd79::/64
	address fd80::1
LIST
# It cannot start without its address, and notes whether it had the address to its end.
cat >"$dir/serve.py" <<-END
	import contextlib, signal, socket, sys
	def bound(port, kind=socket.SOCK_DGRAM):
	    own = socket.socket(socket.AF_INET6 if ":" in sys.argv[1] else socket.AF_INET, kind)
	    own.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
	    own.bind((sys.argv[1], port))
	    return own
	def stop(*_):
	    bound(0)
	    print(sys.argv[1], socket.gethostname(), file=open("$dir/stops", "a"))
	    sys.exit(0)
	signal.signal(signal.SIGTERM, stop)
	listener = bound(7, socket.SOCK_STREAM)
	listener.listen(1000)
	server = bound(7)
	while True:
	    client = server.recvfrom(64)[1]
	    with contextlib.suppress(OSError):  # the address may have gone since the request came
	        server.sendto(socket.gethostname().encode(), client)
END
host_unit() { # I
	installed_unit "$1"
	printf '[Service]\nExecStart=/usr/bin/python3 -SI %s %s\n' "$dir/serve.py" $v4 \
		>"$dir/h$1/units/v4.service"
	ip -n "$net$1" addr add "fd79::$1/64" dev eth0 nodad
	if [ "$1" = 2 ]; then # a stop kills this keeper, and no other one can start to remove the address
		mkdir "$dir/h2/units/blixard-address-v6.service.d"
		printf '%s\n' '[Unit]' ConditionPathExists=/run/blixard-agentd/permits/v6.service \
			'[Service]' KillSignal=SIGKILL >"$dir/h2/units/blixard-address-v6.service.d/kill.conf"
	fi
}
host_boot() { installed_boot "$1" election-timeout-ms=300; }
# shellcheck disable=SC2119 # the installed unit has the arguments
hosts_up_quick
ip -n "${net}sw" addr add 10.79.0.100/24 dev br0
ip -n "${net}sw" addr add fd79::100/64 dev br0 nodad
mapfile -t inits < <(cat "$dir"/h[123]/init)
networks=() judges=()
for i in 1 2 3; do # the judges see a host's network through a process that outlasts the host
	ip netns exec "$net$i" sleep infinity &
	networks+=($!)
done
for name in v4 v6; do
	ip netns exec "${net}sw" "$(dirname "$0")/address_judge.py" "${!name}" 7 "${networks[@]}" >"$dir/$name.log" &
	judges+=($!)
done
pids+=("${judges[@]}" "${networks[@]}")

has() { [[ $(ip -n "$net$1" addr show) == *" $2/"* ]]; }                                   # I ADDRESS
answers() { [ "$(awk '$2 == "gap" { host = $4 } END { print host }' "$dir/$1.log")" = "h$2" ]; } # NAME I
last() { awk -v what="$2" -v column="$3" '$0 ~ what { n = $column } END { print n }' "$dir/$1.log"; }
keeper() { host_in "$1" systemctl show -P MainPID "blixard-address-$2.service"; } # I NAME

echo "-- definitions that cannot work are refused"
host_on 1 svc define v4 --address $v4/24 --stop-timeout 2s
host_on 1 svc define v6 --address $v6/64 --stop-timeout 2s --ports echo=7 \
	--check tcp=echo,every=200ms,fall=100 -- /usr/bin/python3 -SI "$dir/serve.py" $v6
expect 5 "belongs to service v4" host_on 1 svc define odd --address $v4
expect_soon 5 "belongs to node n3" host_on 1 svc set v4 --address 10.79.0.3/24
host_on 1 svc set v4 --address $v4/24 >/dev/null
expect 5 "belongs to node n3" host_on 1 deploy define odd --copies 1 --address 10.79.0.3 -- /bin/sleep 1
expect 2 "shared service cannot" host_on 1 svc define odd --address 10.79.0.51 --shared
expect 2 "loopback" host_on 1 svc define odd --address 127.0.0.2
expect 2 "IPv4 or IPv6 address" host_on 1 svc define odd --address 10.79.0

echo "-- a host takes no address that its list lacks, that it has already, or that is off its links"
host_on 2 svc define odd --address 10.79.0.99 -- /bin/sleep infinity
expect_soon 1 "does not allow the address 10.79.0.99" host_on 2 svc can-run odd --node n2
refuses() { # ADDRESS TEXT, and the exit code and text of can-run
	host_on 3 svc set odd --address "$1" >/dev/null
	expect_soon "$3" "$4" host_on 3 svc can-run odd --node n3
	expect 1 "$2" host_on 3 --timeout 20s svc start odd --node n3 --wait
	host_on 3 --timeout 20s svc stop odd --wait >/dev/null
}
is_permanent() { [[ $(ip -n "${net}3" -o addr show to "${1%/*}") == *"$1 "*"valid_lft forever"* ]]; }
ip -n "${net}3" addr add 10.79.0.60/24 dev eth0
refuses 10.79.0.60 "already has the address 10.79.0.60" 0 yes
is_permanent 10.79.0.60/24 || fail "n3 has lost its address"
ip -n "${net}3" addr del 10.79.0.60/24 dev eth0
expect 0 "" host_on 3 --timeout 20s svc start odd --node n3 --wait
host_in 3 systemctl kill -s STOP blixard-address-odd.service # no renewal may be under way
ip -n "${net}3" addr replace 10.79.0.60/32 dev eth0
host_in 3 systemctl kill -s KILL blixard-address-odd.service
host_on 3 --timeout 20s svc stop odd --wait >/dev/null
is_permanent 10.79.0.60/32 || fail "a stop has removed an address that the host has made its own"
ip -n "${net}3" addr del 10.79.0.60/32 dev eth0
refuses 10.80.0.1 "no interface in the network" 1 "no interface in the network"
for address in 10.80.0.1 fd80::1/64; do
	host_on 1 svc set odd --address $address --not-on n2 >/dev/null
	expect_soon 1 "n3 has no interface in the network of $address, so odd" host_on 1 doctor
done
# n2 goes by its own replica, which may lack the constraint for a moment.
names_only_true_lacks() {
	local said
	said=$(host_on 1 doctor) || true
	[[ $said == *"n3 has no interface"* && $said != *@(n2 has no interface|so v[46] cannot)* ]]
}
soon 20 names_only_true_lacks || fail "the doctor has a false finding: $(host_on 1 doctor)"

for name in v4 v6; do
	echo "-- $name: the address is up before the service, and moves with it"
	expect 0 "Running on n1" host_on 1 --timeout 20s svc start $name --node n1 --wait
	until_true 10 answers $name 1
	for i in 3 2; do
		expect 0 "Running on n$i" host_on 1 --timeout 20s svc migrate $name --to n$i --wait
		until_true 4 answers $name $i # a neighbour's cache would take longer to expire
		echo "a client had no answer for $(last $name gap 3) ms"
	done
	grep -qx "${!name} h3" "$dir/stops" || fail "the address was gone before the service"
done
expect 0 "$v6" host_on 2 svc endpoints v6 --consistent
expect 5 "the address can only be changed" host_on 1 svc set v4 --address 10.79.0.51

echo "-- a colocation moves as one: what uses the address stops first, and starts last"
cat >"$dir/use.py" <<-END
	import signal, socket, sys
	def note(what):
	    socket.create_connection(("$v6", 7), 1).close()
	    print(what, socket.gethostname(), file=open("$dir/uses", "a"))
	signal.signal(signal.SIGTERM, lambda *_: (note("stop"), sys.exit(0)))
	note("start")
	signal.pause()
END
host_on 1 svc set v6 --colocation pair >/dev/null
host_on 1 svc define v8 --colocation pair --after v6 -- /usr/bin/python3 -SI "$dir/use.py"
expect 0 "Running on n2" host_on 1 --timeout 20s svc start v8 --wait
uses=("start h2")
has_noted() { [ "$(cat "$dir/uses" 2>/dev/null)" = "$(printf '%s\n' "${uses[@]}")" ]; }
for move in v8:2:1 v6:1:2; do # the first stop waits until the address expires on h2
	IFS=: read -r name from to <<<"$move"
	until_true 10 has_noted
	expect 0 "Running on n$to" host_on 1 --timeout 30s svc migrate "$name" --to "n$to" --wait
	until_true 4 answers v6 "$to"
	echo "a client had no answer for $(last v6 gap 3) ms"
	uses+=("stop h$from" "start h$to")
done
until_true 10 has_noted
expect 0 "" host_on 1 --timeout 20s svc stop v8 --wait
host_on 1 svc set v6 --reset colocation >/dev/null

echo "-- it outlasts a restart of the member, and the death of its keeper; a removal is undone"
host_in 2 systemctl restart blixard.service
first=$(keeper 2 v4)
host_in 2 kill -KILL "$first"
is_replaced() { [[ $(keeper 2 v4) != @(0|"$first") ]] && [ "$(host_unit_is 2 blixard-address-v4.service)" = active ]; }
until_true 10 is_replaced
[ "$(grep -c 'lacks 2' "$dir/v4.log")" = 0 ] || fail "the address was gone"
ip -n "${net}2" addr del $v4/32 dev eth0
until_true 10 has 2 $v4

echo "-- a keeper that was stopped by hand is started again, and the service runs on"
first=$(host_in 2 systemctl show -P MainPID v4.service)
host_in 2 systemctl stop blixard-address-v4.service
until_true 10 has 2 $v4
until_true 10 host_on 1 svc status v4
[ "$(host_in 2 systemctl show -P MainPID v4.service)" = "$first" ] || fail "the service was restarted"

echo "-- a time to fence reaches the guard through blixard-agentd, and is taken back"
has_limit() { [ "$(host_in 2 readlink /run/blixard-agentd/fence/system/v4.service)" = "$1" ]; }
is_promised() { [ "$(field 1 v4 fence_agreed)" = 200 ]; }
host_on 1 svc set v4 --fence-timeout 200ms >/dev/null
until_true 10 is_promised
has_limit 100 || fail "the guard lacks the promised time"
host_on 1 svc set v4 --reset fence_timeout >/dev/null
until_true 10 has_limit 2000

echo "-- a stop waits for the address, also if its keeper dies without removing it"
expect 0 "" host_on 1 --timeout 30s svc stop v6 --wait
! has 2 $v6 || fail "the address has outlasted the service"
expect 0 "Running on n2" host_on 1 --timeout 20s svc start v6 --node n2 --wait

echo "-- every process of ours is killed, and systemd restarts none: the kernel removes the address"
groups=$(host_in 2 systemctl show -P ControlGroup blixard{,-agentd,-guard,-address-v4,-address-v6}.service)
freeze "${inits[1]}"
killed=$(now_ms)
for group in $groups; do echo 1 | host_in 2 tee "/sys/fs/cgroup$group/cgroup.kill" >/dev/null; done
for name in v4 v6; do
	until_true 30 svc_runs 1 $name 'n[13]'
	until_true 4 answers $name "$(number "$(field 1 $name node)")"
	gone=$(($(last $name 'lacks 2' 1) - killed)) taken=$(($(last $name 'has [13]' 1) - killed))
	echo "$name: gone after $gone ms, and on another host after $taken ms"
	((gone > 0 && gone < taken)) || fail "the address was not gone in time"
done
kill -CONT "${inits[1]}"

echo "-- without a quorum, only a service that stays keeps its address"
i=$(number "$(field 1 v4 node)") other=$(number "$(field 1 v6 node)")
host_on 1 svc set v4 --without-quorum stay >/dev/null 2>&1
stays() { [ "$(field 1 v4 waiver)" = InEffect ]; }
until_true 20 stays
losses=$(grep -c lacks "$dir/v4.log")
net_cut 3
lacks() { ! has "$@"; }
until_true 10 lacks "$other" $v6
sleep 3 # longer than the last lifetime under the lease: nothing may happen
[ "$(grep -c lacks "$dir/v4.log")" = "$losses" ] || fail "the address was gone"
net_mend 3
host_back "$i"

echo "-- a stop leaves nothing"
expect 0 "" host_on 1 --timeout 20s svc stop v4 --wait
! has "$i" $v4 || fail "the address has outlasted the service"
[ "$(keeper "$i" v4)" = 0 ] || fail "its keeper runs"

echo "-- a service that its host's list forbids stays in use, and moves when it ends"
until_true 60 host_on 1 svc status v6
i=$(number "$(field 1 v6 node)")
host_in "$i" sed -i '/^address fd79/d' /etc/blixard.units
diagnosed "forbids the service v6" host_on 1
expect 5 "the allow list of n$i forbids it" host_on "$i" --timeout 20s svc restart v6
host_on 1 --timeout 20s svc migrate v6 --to "n$((i % 3 + 1))" --wait &>"$dir/refusal" && fail "it has moved"
grep -q "forbids the cluster to stop it" "$dir/refusal" || fail "$(cat "$dir/refusal")"
expect 0 "$v6" host_on 1 svc endpoints v6 --consistent
host_in "$i" systemctl kill -s KILL v6.service
until_true 30 svc_runs 1 v6 "n[^$i]"
until_true 10 answers v6 "$(number "$(field 1 v6 node)")"
host_on 1 --timeout 30s svc stop v6 --wait >/dev/null

# The keeper on n3 is not restarted, as when the stop comes before systemd's restart.
mkdir "$dir/h3/units/blixard-address-v4.service.d"
printf '[Service]\nRestartSec=1h\n' >"$dir/h3/units/blixard-address-v4.service.d/late.conf"
host_in 3 systemctl daemon-reload
host_on 1 svc set v4 --reset without_quorum >/dev/null
start_on_n3() {
	expect 0 "Running on n3" host_on 1 --timeout 20s svc start v4 --node n3 --wait
	until_true 10 answers v4 3
}
# Prints the time, as in the judge's log, until which the kernel of n3 may have the address.
noted_ms() {
	python3 -SIc 'import sys, time
print((int(open(sys.argv[1]).read().split()[0]) - time.monotonic_ns() + time.time_ns()) // 10**6)' \
		"$dir/h3/run/blixard-agentd/addresses/v4.service/state"
}

echo "-- a stop removes the address of a dead keeper, and does not wait until it expires"
start_on_n3
host_in 3 systemctl kill -s KILL blixard-address-v4.service
noted=$(noted_ms)
expect 0 "" host_on 1 --timeout 30s svc stop v4 --wait
(($(now_ms) < noted)) || fail "the stop has waited for the lifetime of the address"
! has 3 $v4 || fail "the address has outlasted the service"

echo "-- nor does a shutdown, at which the guard kills the keeper for a short time to fence"
host_in 2 systemctl start blixard.service # or the quorum would end with n3's member
host_back 2
host_on 1 svc set v4 --fence-timeout 200ms >/dev/null
start_on_n3
until_true 10 is_promised
noted=$(noted_ms)
"$rig/systemd.sh" stop "$dir/h3"
has_moved() { answers v4 1 || answers v4 2; }
until_true 30 has_moved
echo "a client had no answer for $(last v4 gap 3) ms"
(($(last v4 'has [12]' 1) < noted)) || fail "the handover has waited for the lifetime of the address"
for pid in "${judges[@]}"; do kill "$pid" || fail "a judge has ended early"; done
! grep twice "$dir"/v[46].log || fail "two hosts had an address at once"
