#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Links that half work: the status and the doctor of every member name them, tell them from each
# other, from a cut link and from a paused member, and forget them once they are sound.
#
#   link_faults.sh [CASE...]    BLX_HOLD_S: how long each fault stays on after it was named
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/rig/net.sh"

hold_s=${BLX_HOLD_S:-20}
net=blxq$$-
trap 'net_down; cleanup' EXIT
net_up 3 || { echo "no network namespaces can be made"; exit 77; }
in_host() { ip netns exec "$net$1" "${@:2}"; }

"$BLIXARD" cluster init --bundle "$dir" n1=10.79.0.1:7000 n2=10.79.0.2:7000 n3=10.79.0.3:7000 &>/dev/null
for i in 1 2 3; do
	# The filter must see the packets of a wire, and not the large ones that veth passes on unsegmented.
	ip -n "$net$i" link set eth0 gso_max_segs 1
	in_host "$i" nft 'add table ip faults; add chain ip faults in { type filter hook input priority 0; }'
	"$BLIXARD" cluster init --data-dir "$dir/n$i" --from "$dir/n$i.bundle" >/dev/null
	# With the usual 300 heartbeats in 30 s, chance would sometimes hide a loss of 5 %.
	ip netns exec "$net$i" "$BLIXARD" node run --data-dir "$dir/n$i" --socket "$dir/n$i.sock" \
		--heartbeat-ms 30 &>"$dir/n$i.log" &
	pids+=($!)
	pid_of[n$i]=$!
done
for i in 1 2 3; do ready "n$i"; done
head -c 27000 /dev/urandom >"$dir/large"

drop() { in_host "$2" nft add rule ip faults in ip saddr "10.79.0.$1" "${@:3}" drop; } # FROM TO MATCH...
lose() { drop "$1" "$2" numgen random mod 100 '<' "$3"; }                              # FROM TO PERCENT

# faults_at MEMBER: such as "loss n1>n2, loss n2>n1".
faults_at() { on "$1" cluster members -o json | jq -r '[.link_faults[] | "\(.fault) \(.from)>\(.to)"] | sort | join(", ")'; }
all_name() { for name in n1 n2 n3; do [ "$(faults_at $name)" = "$1" ] || return 1; done; }
named() { # SECONDS FAULTS
	local began=$SECONDS
	soon "$1" all_name "$2" || fail "not \"$2\": $(faults_at n1); $(faults_at n2); $(faults_at n3)"
	echo "ok: \"$2\" after $((SECONDS - began)) s"
}

# holds FAULTS PERCENT [MEMBER...]: the members name these faults in that share of the polls, and never another.
holds() {
	local faults=$1 least=$2 end=$((SECONDS + hold_s)) polls=0 whole=0 name found one
	shift 2
	[ $# != 0 ] || set -- n1 n2 n3
	: >"$dir/percents"
	while [ $SECONDS -lt $end ]; do
		for name in "$@"; do
			found=$(faults_at "$name")
			polls=$((polls + 1))
			[ "$found" != "$faults" ] || whole=$((whole + 1))
			while read -r -d , one; do
				[[ $faults == *"$one"* ]] || fail "$name names \"$found\" instead of \"$faults\""
			done <<<"$found,"
		done
		status "$1" 'link_faults[].loss_percent // empty' >>"$dir/percents"
		sleep 1 # nothing may change
	done
	[ $((100 * whole)) -ge $((least * polls)) ] || fail "\"$faults\" in only $whole of $polls polls"
	echo "ok: \"$faults\" in $whole of $polls polls"
}

holds_about() { # PERCENT FAULTS LEAST: as holds(), and the median of the reports is about PERCENT
	local median
	hold_s=30 holds "${@:2}" # until the estimate has forgotten the sound link
	holds "${@:2}"
	median=$(jq -s 'sort | .[length / 2 | floor]' "$dir/percents")
	((2 * median >= $1 && median <= 2 * $1)) || fail "a loss of $1 % is reported as $median %"
	echo "ok: $1 % is reported as $median %, from $(jq -rs '"\(min) to \(max)"' "$dir/percents")"
}

lead() { status_is n1 leader n1 || on n1 --timeout 5s cluster transfer n1; }
margin_is() { [ "$(on n1 health -o json | jq .quorum_margin)" = "$1" ]; }
mend() {
	for i in 1 2 3; do in_host "$i" nft flush chain ip faults in; done
	named 90 ""
	until_true 60 margin_is 1
	until_true 60 same_status n1 n2 applied_index
	until_true 60 lead
}
remedy() { on "$1" doctor -o json | jq -r ".findings[] | select(.check == \"$2\").remedy"; }

# The leader's link, in one direction. The acknowledgements that are lost do not blame the other.
case_loss_5() {
	lose 1 2 5
	named 120 "loss n1>n2"
	holds_about 5 "loss n1>n2" 80
	expect 0 "the link from n1 to n2 loses about" on n3 cluster status
	prints cluster-members on n3 cluster members -o json
	prints cluster-status on n3 cluster status -o json
}

# Two followers, whose link is idle.
case_loss_10() {
	lose 2 3 10
	lose 3 2 10
	named 240 "loss n2>n3, loss n3>n2"
	holds_about 10 "loss n2>n3, loss n3>n2" 80
	diagnosed "the link from n2 to n3 loses about" on n1
}

# So much loss also ends connections.
case_loss_30() {
	lose 1 2 30
	lose 2 1 30
	named 120 "loss n1>n2, loss n2>n1"
	holds_about 30 "loss n1>n2, loss n2>n1" 50
}

# All links of the leader. Another voter takes over, and stays.
case_loss_leader() {
	local term began=$SECONDS
	for i in 2 3; do
		lose 1 "$i" 10
		lose "$i" 1 10
	done
	until_true 30 grep -q "n1 hands leadership of group 0 over to n[23], because its links" "$dir/n1.log"
	until_true 30 has_other_leader
	echo "ok: n1 has handed over after $((SECONDS - began)) s"
	term=$(status n2 term)
	for ((began = SECONDS; SECONDS < began + hold_s; )); do on n2 kv put /k v >/dev/null; done
	status_is n2 term "$term" || fail "the new leader has not stayed"
}
has_other_leader() { status_is n2 leader n2 || status_is n2 leader n3; }

# The connections outlast the outage. The next leader must not take their stalls for loss.
case_outage() {
	local handovers
	handovers=$(count_handovers)
	for _ in 1 2; do
		for i in 1 2 3; do in_host "$i" nft add rule ip faults in iif eth0 drop; done
		hold_s=4 holds "" 100
		for i in 1 2 3; do in_host "$i" nft flush chain ip faults in; done
		until_true 30 on n1 kv put /k v
		hold_s=35 holds "" 100 # until the losses of this outage are forgotten
	done
	[ "$(count_handovers)" = "$handovers" ] || fail "a leader has handed over after the outage"
}
count_handovers() { cat "$dir"/n?.log | grep -c "because its links" || true; }

# No large message is sent, and the probes do the connection no harm. The doctor's advice works.
case_hole_idle() {
	local lost ping
	drop 1 2 meta length gt 1400
	drop 2 1 meta length gt 1400
	named 90 "mtu n1>n2, mtu n2>n1"
	lost=$(grep -c "lost the connection" "$dir/n1.log" || true)
	holds "mtu n1>n2, mtu n2>n1" 100
	for name in n1 n2 n3; do
		diagnosed "the link from n1 to n2 drops packets of 1500 bytes in both directions" on $name
	done
	[ "$(grep -c "lost the connection" "$dir/n1.log")" = "$lost" ] || fail "n1 has lost a connection"
	[[ $(on n1 metrics) == *'blixard_peer_black_hole_bytes{peer="n2"} 1500'* ]] || fail "no metric"
	margin_is 0 || fail "the margin counts that link"
	prints cluster-status on n3 cluster status -o json

	read -ra ping < <(remedy n3 link-mtu | cut -d '"' -f 2)
	[ "${ping[*]}" = "ping -4 -c 3 -M do -s 1472 10.79.0.2" ] || fail "the advice is: ${ping[*]}"
	expect 1 "100% packet loss" in_host 1 "${ping[@]}" -W 1
	expect 0 " 0% packet loss" in_host 1 "${ping[@]/1472/1372}"
	for i in 1 2; do ip -n "$net$i" link set eth0 mtu 1400; done
	named 60 ""
	on n2 --timeout 20s kv put /large - <"$dir/large" >/dev/null
	for i in 1 2; do ip -n "$net$i" link set eth0 mtu 1500; done
}

# The leader sends the entry again on each new connection, so n2 must learn of the fault from n3.
case_hole_busy() {
	drop 1 2 meta length gt 1400
	on n1 kv put /large - <"$dir/large" >/dev/null
	named 60 "mtu n1>n2"
	holds "mtu n1>n2" 100
	for name in n1 n2 n3; do diagnosed "the link from n1 to n2 drops packets of 1500 bytes," on $name; done
	[[ $(on n1 doctor) != *@("slow or full"|"is cut")* ]] || fail "a second diagnosis: $(on n1 doctor)"
}

case_cut() {
	drop 1 2
	holds "" 100
	diagnosed "the link is cut" on n1
}

# The member's socket buffers fill up.
case_paused() {
	freeze "${pid_of[n2]}"
	for i in $(seq 100); do on n1 --timeout 20s kv put /large - <"$dir/large" >/dev/null; done
	holds "" 100 n1 n3
	kill -CONT "${pid_of[n2]}"
	holds "" 100
}

case_load() {
	on n1 bench --writers 64 --duration "${hold_s}s" >"$dir/bench.log" 2>&1 &
	pids+=($!)
	holds "" 100
	wait $! || fail "the bench has failed"
	[ "$(status n1 counters.proposals)" -gt 1000 ] || fail "there was no load"
}

[ $# != 0 ] || set -- load paused cut outage hole_idle hole_busy loss_5 loss_10 loss_30 loss_leader
until_true 60 lead
for one in "$@"; do
	echo "--- $one"
	"case_$one"
	mend
done
! grep "refused a connection" "$dir"/n?.log || fail "a member has logged a probe"
