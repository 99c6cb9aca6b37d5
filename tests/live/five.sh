# SPDX-License-Identifier: Apache-2.0
# For the scripts here, after lib.sh: the members n1 to n5. Each has a network namespace, and is cut
# off at the switch. Where none can be made, members are stopped instead.
net=bls$$x
. "$(dirname "$0")/rig/net.sh"

has_net=false
election_ms=1000
trap 'cleanup; net_down' EXIT
if net_up 5; then
	has_net=true
fi

start() { # NAME...
	local name inside=()
	for name in "$@"; do
		! $has_net || inside=(ip netns exec "$net${name#n}")
		"${inside[@]}" "$BLIXARD" node run --data-dir "$dir/$name" --socket "$dir/$name.sock" \
			--election-timeout-ms "$election_ms" >>"$dir/$name.log" 2>&1 &
		pid_of[$name]=$!
		pids+=($!)
	done
}
cut_off() { if $has_net; then net_cut "${1#n}"; else kill -STOP "${pid_of[$1]}"; fi; }
mend() { if $has_net; then net_mend "${1#n}"; else kill -CONT "${pid_of[$1]}"; fi; }

found_five() {
	local i founders=()
	for i in 1 2 3 4 5; do
		if $has_net; then founders+=("n$i=10.79.0.$i:7400"); else founders+=("n$i=127.0.0.1:$(port)"); fi
	done
	"$BLIXARD" cluster init --bundle "$dir" "${founders[@]}" >/dev/null 2>&1
	for i in 1 2 3 4 5; do
		"$BLIXARD" cluster init --data-dir "$dir/n$i" --from "$dir/n$i.bundle" >/dev/null
	done
	start n1 n2 n3 n4 n5
	ready n1
	settled n1
}
