#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Hosts that cannot do their job lose their work, and get it again when they are mended. The members
# run by the installed units. Argument: "units" for what a host lacks for a unit, "link" or "lease".
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"
. "$(dirname "$0")/installed.sh"

cat >"$dir/units.list" <<-LIST
	unit app?.service
	unit app.*.service
	command /bin/sleep
	command /var/opt/serve user=server
	address 10.80.0.50
LIST
host_unit() { # I
	installed_unit "$1"
	printf '[Service]\nExecStart=/var/opt/serve infinity\nUser=server\n' >"$dir/h$1/units/app2.service"
	printf '[Service]\nExecStartPre=/usr/bin/install -D /bin/sleep /var/got/serve\nExecStart=/var/got/serve infinity\n' \
		>"$dir/h$1/units/app3.service"
	mkdir "$dir/h$1/units/blixard-guard.service.d"
	printf '[Service]\nExecStartPre=/usr/bin/test ! -e %s\n' "$dir/no-guard.$1" \
		>"$dir/h$1/units/blixard-guard.service.d/test.conf"
	ip -n "${net}sw" link add "q$1" type veth peer name eth1 netns "$net$1"
	ip -n "${net}sw" link set "q$1" up
	ip -n "$net$1" addr add "10.80.0.$1/24" dev eth1
	ip -n "$net$1" link set eth1 up
}
host_boot() { installed_boot "$1" election-timeout-ms=500; }
b() { host_on 1 --timeout 30s "$@"; }
node_is() { b node show "n$1" -o json | jq -e "$2"; } # I FILTER
waits_for() { [[ $(host_in "$1" systemctl show -P StatusText blixard.service) == *"$2"* ]]; } # I TEXT
pid_of_unit() { host_in "$1" systemctl show -P MainPID "$2.service"; } # I NAME
add_program() { host_in "$1" install -D /bin/sleep /var/opt/serve; }
add_user() { host_in "$1" systemd-sysusers --inline 'u server -' 2>/dev/null; }

bridge_up() { # I: its address moves to a bridge, whose ports are eth1 and one of a guest
	ip -n "$net$1" -batch - <<-END
		address del 10.80.0.$1/24 dev eth1
		link add br0 up type bridge stp_state 0 forward_delay 0
		link add guest0 up master br0 type veth peer name guest1
		link set guest1 up
		link set eth1 master br0
		address add 10.80.0.$1/24 dev br0
	END
}

lacks_for_units() {
	local name before
	echo "-- a program and a user, of a command line and of an installed unit"
	add_program 1 && add_user 1 && add_program 2
	b svc define app1 -- /var/opt/serve infinity
	b svc define app2
	b svc define app3
	for name in app1 app2; do
		expect_soon 1 "/var/opt/serve does not exist" b svc can-run $name --node n3
		expect_soon 1 "does not have the user that runs the program: server" b svc can-run $name --node n2
		expect 0 "Running on n1" b svc start $name --wait
	done
	expect 0 yes b svc can-run app3 --node n3 # it fetches its program
	b svc define app6 --on n2 -- /var/opt/serve infinity
	expect_soon 1 "does not have the user" b svc can-run app6 --node n2
	expect 1 "user" b svc start app6 --node n2 --wait
	b svc stop app6
	add_user 2
	expect_soon 0 yes b svc can-run app1 --node n2

	echo "-- a deleted program stops nothing, and its next start moves the service"
	before=$(pid_of_unit 1 app1)
	host_in 1 rm /var/opt/serve
	expect_soon 1 "does not exist" b svc can-run app1 --node n1
	[ "$(pid_of_unit 1 app1)" = "$before" ] || fail "the process has ended"
	host_in 1 systemctl kill -s KILL app1.service app2.service
	for name in app1 app2; do until_true 30 svc_runs 1 $name n2; done

	echo "-- a floating address leaves a link without a carrier, if another host has one"
	b svc define app4 --address 10.80.0.50/24 --stop-timeout 2s -- /bin/sleep infinity
	expect 0 "Running on n1" b svc start app4 --node n1 --wait
	before=$(pid_of_unit 1 app4)
	ip -n "${net}2" link set eth1 down
	ip -n "${net}sw" link set q3 down
	expect_soon 1 "is down" b svc can-run app4 --node n2
	expect_soon 1 "has no carrier" b svc can-run app4 --node n3
	expect_soon 1 "n3 has no link with a carrier for 10.80.0.50/24" b doctor
	ip -n "${net}sw" link set q1 down
	expect_soon 1 "eth1, the link for 10.80.0.50/24, has no carrier" b svc status app4
	[ "$(pid_of_unit 1 app4)" = "$before" ] || fail "it was restarted, although no host has a carrier"
	ip -n "${net}sw" link set q3 up
	until_true 30 svc_runs 1 app4 n3

	echo "-- a floating address does not stand in for the host's own, unless the link has a route"
	ip -n "${net}3" addr del 10.80.0.3/24 dev eth1
	expect_soon 1 "no interface in the network of 10.80.0.50/24" b svc can-run app4 --node n3
	ip -n "${net}3" route add 10.80.0.0/24 dev eth1
	expect_soon 0 yes b svc can-run app4 --node n3

	echo "-- the port of a guest does not give a bridge a carrier"
	bridge_up 2
	expect_soon 1 "br0, the link for 10.80.0.50/24, has no carrier on any uplink" b svc can-run app4 --node n2
	ip -n "${net}2" link set eth1 up
	expect_soon 0 yes b svc can-run app4 --node n2

	echo "-- a guard that does not start"
	touch "$dir/no-guard.1"
	host_in 1 systemctl kill blixard-guard.service || true # it may not run
	b svc define app5 -- /bin/sleep infinity
	b svc start app5 --node n1
	until_true 30 svc_runs 1 app5 'n2|n3'
	expect_soon 1 "the guard of n1 does not start" b doctor
	rm "$dir/no-guard.1"
	expect_soon 0 yes b svc can-run app5 --node n1
}

app_is_on() { # "NODE...": of the copies that discovery gives out
	[ "$(b svc endpoints app --consistent -o json | jq -r '[.endpoints[].node] | sort | join(" ")')" = "$1" ]
}
is_avoided() { b kv get "/:units/n$1" | grep -q NoCarrier; } # I
lacks_link() {
	local i before copy
	bridge_up 3
	for i in 1 2 3; do b node label "n$i" "service-address=10.80.0.$i"; done
	b deploy define app --copies 2 --ports web=8002 --healthy-for 1s --shutdown-delay 0s -- /bin/sleep infinity
	until_true 30 app_is_on "n1 n2"
	b svc define app1 --ports web=8001 --stop-timeout 2s -- /bin/sleep infinity
	b svc define app4 -- /bin/sleep infinity
	expect 0 "Running on n1" b svc start app1 --node n1 --wait
	expect 0 "Running on n1" b svc start app4 --node n1 --wait
	copy=$(b svc endpoints app --consistent -o json | jq -r '.endpoints[] | select(.node == "n1") | .instance')
	before="$(pid_of_unit 1 app1) $(pid_of_unit 1 "$copy")"
	[[ $before != *" 0" ]] || fail "$copy does not run"

	echo "-- nothing moves while no host has a carrier for its published address"
	for i in 3 2 1; do ip -n "${net}sw" link set "q$i" down; done
	expect_soon 1 "br0, the link for 10.80.0.3, has no carrier" b svc can-run app1 --node n3
	expect 0 yes b svc can-run app4 --node n3 # it declares no port
	expect_soon 1 "eth1, the link for 10.80.0.1, has no carrier" b svc status app1
	expect_soon 1 "Repair that link" b doctor
	until_true 30 is_avoided 1
	until_true 30 is_avoided 2
	[ "$(pid_of_unit 1 app1) $(pid_of_unit 1 "$copy")" = "$before" ] || fail "an instance has ended"

	echo "-- a service and a copy leave the dead link when other hosts have one"
	for i in 2 3; do ip -n "${net}sw" link set "q$i" up; done
	until_true 30 svc_runs 1 app1 'n2|n3'
	until_true 30 app_is_on "n2 n3"
	svc_runs 1 app4 n1 || fail "a service without ports has moved"
	ip -n "${net}sw" link set q1 up
	expect_soon 0 yes b svc can-run app1 --node n1
	until_true 30 b svc migrate app1 --to n1 --wait
}

fill_disk() { # until the log has used up the space that it has reserved; takes what the member frees
	host_in 3 dd if=/dev/zero of=/var/disk/fill bs=64k oflag=append conv=notrunc 2>/dev/null || true
	head -c 500000 /dev/zero | tr '\0' x | b kv put /pad
	node_is 3 '.lease_fault == "its disk is full"'
}
lacks_lease() {
	local before before_s
	echo "-- a member waits for its disk and its address"
	host_in 3 systemctl stop blixard.service
	host_in 3 mount --make-rshared /var
	host_in 3 mv /var/lib/blixard/data /var/data
	ip -n "${net}3" addr del 10.79.0.3/24 dev eth0
	host_in 3 install -d -o blixard -g blixard /var/lib/blixard/data /var/disk
	host_in 3 systemctl start --no-block blixard.service
	until_true 20 waits_for 3 "has no member; mount its disk"
	host_in 3 sh -c 'mount -t tmpfs -o size=90m tmpfs /var/disk && cp -a /var/data/. /var/disk &&
		mount -o remount,ro /var/disk && mount --bind /var/disk /var/lib/blixard/data'
	until_true 20 waits_for 3 "is read-only"
	host_in 3 systemctl stop blixard.service
	host_in 3 sh -c 'mount -o remount,rw /var/disk && mount -o remount,bind,rw /var/lib/blixard/data'
	host_in 3 systemctl start --no-block blixard.service
	until_true 20 waits_for 3 "this host does not have 10.79.0.3"
	ip -n "${net}3" addr add 10.79.0.3/24 dev eth0
	host_back 3

	echo "-- a full disk"
	b svc define app1 --stop-timeout 1s -- /bin/sleep infinity
	b svc define app4 --shared --on n3 -- /bin/sleep infinity
	expect 0 "Running on n3" b svc start app1 --node n3 --wait
	expect 0 "Running on n3" b svc start app4 --wait
	before=$(pid_of_unit 3 app4)
	until_true 90 fill_disk
	expect 0 "no lease: its disk is full" b node ls
	expect_soon 1 ": its disk is full" b doctor
	expect 1 "has no host lease" b svc can-run app1 --node n3
	until_true 30 svc_runs 1 app1 'n1|n2'
	until_true 10 node_is 3 '.health == "Degraded" and .status == "Failed"'
	before_s=$SECONDS
	expect 0 "this replica lags behind the leader" host_on 3 --timeout 60s svc ls
	expect 3 "this replica lags behind the leader" host_on 3 --timeout 60s svc status app4
	echo "the outdated member has answered twice in $((SECONDS - before_s)) s"
	((SECONDS - before_s < 20)) || fail "it waits for a share of the timeout"
	expect_soon 1 "It then gets a lease by itself" b doctor
	host_in 3 rm /var/disk/fill
	host_back 3
	[ "$(pid_of_unit 3 app4)" = "$before" ] || fail "the shared service has not run on"

	echo "-- a hold that cannot be written, on the leader"
	expect 0 "Running on n3" b svc migrate app1 --to n3 --wait
	until_true 30 b cluster transfer n3
	host_in 3 sh -c 'until rm -f /run/blixard-agentd/hold && mkdir /run/blixard-agentd/hold; do :; done'
	until_true 20 node_is 3 '.lease_fault | startswith("its lease does not reach its guard")'
	until_true 30 svc_runs 1 app1 'n1|n2'
	host_in 3 rmdir /run/blixard-agentd/hold
	host_back 3
	[ "$(pid_of_unit 3 app4)" = "$before" ] || fail "the shared service has not run on"
}

# shellcheck disable=SC2119 # the installed unit has the arguments
hosts_up_quick
case $1 in
units) lacks_for_units ;;
link) lacks_link ;;
*) lacks_lease ;;
esac
