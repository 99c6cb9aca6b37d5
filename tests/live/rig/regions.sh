# SPDX-License-Identifier: Apache-2.0
# Two regions, a and b, of hosts in network namespaces, joined by a long link (link.c). Nothing is
# added to the machine's own network. To be read after lib.sh, with the program of the link in LINK.
#
# regions_up N SETTING...     hosts a1 to aN at 10.80.1.1 to .N, and b1 to bN at 10.80.2.1 to .N.
#                             Ends the test as skipped if that cannot be had here.
# link_set SETTING...         rtt=80 loss=0.1 rate=100; prints the counts of bytes and of drops
# link_cut, link_heal         the regions cannot reach each other; they can again
# ip_of HOST                  prints its address
# in_host HOST COMMAND...     runs the command there
# regions_found HOST...       as "found": one cluster, whose voters are named as their hosts
# regions_member HOST ARG...  as "member". "on HOST ..." works from anywhere.
: "${LINK:?the path of the program of the link}"
regions=blx$$

regions_down() {
	local name
	for name in $(ip netns list 2>/dev/null | awk '{print $1}' | grep -E "^$regions[ab][0-9]*$"); do
		ip netns del "$name"
	done
}

ip_of() {
	local region=1
	[ "${1:0:1}" = a ] || region=2
	echo "10.80.$region.${1:1}"
}

in_host() { ip netns exec "$regions$1" "${@:2}"; }

# region_up REGION N: the namespace of the region itself is its switch and its router.
region_up() {
	local router=$regions$1 gateway i
	gateway=$(ip_of "${1}254")
	ip netns exec "$router" sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward'
	ip -n "$router" -batch - <<-END
		link add br0 type bridge stp_state 0 forward_delay 0
		addr add $gateway/24 dev br0
		link set br0 up
	END
	for i in $(seq "$2"); do
		ip netns add "$router$i"
		ip -n "$router" link add "p$i" up master br0 type veth peer name eth0 netns "$router$i"
		ip -n "$router$i" -batch - <<-END
			link set lo up
			addr add $(ip_of "$1$i")/24 dev eth0
			link set eth0 up
			route add default via $gateway
		END
	done
}

regions_up() {
	local region
	trap 'cleanup; regions_down' EXIT
	if [ ! -w /dev/net/tun ] || ! ip netns add "${regions}a" 2>/dev/null; then
		echo "skipped: a long link needs root, network namespaces and /dev/net/tun"
		exit 77
	fi
	ip netns add "${regions}b"
	"$LINK" run "$dir/link.sock" "${regions}a" "${regions}b" "${@:2}" &
	pids+=($!)
	until_true 10 link_set
	for region in a b; do
		region_up "$region" "$1"
		# The queue holds what arrives while the link waits for a processor.
		ip -n "$regions$region" link set far0 txqueuelen 20000 up
		ip -n "$regions$region" route add default dev far0
	done
}

link_set() { "$LINK" set "$dir/link.sock" "$@"; }
link_cut() { link_set cut=3 >/dev/null; }
link_heal() { link_set cut=0 >/dev/null; }

regions_found() {
	local name members=()
	for name in "$@"; do
		at[$name]=$(ip_of "$name"):7400
		members+=("$name=${at[$name]}")
	done
	mkdir "$dir/$1.bundles"
	"$BLIXARD" cluster init --bundle "$dir/$1.bundles" "${plain[@]}" "${members[@]}" \
		&>"$dir/.found" || fail "$(cat "$dir/.found")"
	for name in "$@"; do
		"$BLIXARD" cluster init --data-dir "$dir/$name" \
			--from "$dir/$1.bundles/$name.bundle" >/dev/null
	done
}

regions_member() {
	ip netns exec "$regions$1" "$BLIXARD" node run --data-dir "$dir/$1" --socket "$dir/$1.sock" \
		"${@:2}" >>"$dir/$1.log" 2>&1 &
	pid=$!
	pids+=("$pid")
}
