#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A member that resolv.conf names forwards other zones, for its own host only. Host 1 has the member
# and a resolv.conf of its own, and host 2 has the mock servers of dns_forward.py.
# shellcheck source-path=SCRIPTDIR
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/rig/net.sh"
net=blx$$
trap 'cleanup; net_down' EXIT
net_up 2 || exit
for ip in 10.79.0.{3,4}; do ip -n "${net}2" addr add "$ip/24" dev eth0; done
for i in 1 2; do ip -n "$net$i" addr add "fd79::$i/64" dev eth0 nodad; done
touch "$dir/resolv.conf"

found a
# shellcheck disable=SC2016 # the inner shell expands them
ip netns exec "${net}1" sh -c 'mount --bind "$0" /etc/resolv.conf && exec "$@"' "$dir/resolv.conf" \
	"$BLIXARD" node run --data-dir "$dir/a" --socket "$dir/a.sock" --dns '[::]:53' &>"$dir/a.log" &
pids+=($!)
pid_of[a]=$!
settled a
python3 -B "$(dirname "$0")/dns_forward.py" "$dir/resolv.conf" "/run/netns/${net}1" "/run/netns/${net}2"
stop a
echo OK
