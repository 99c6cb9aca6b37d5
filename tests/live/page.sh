#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The page in a real browser: its views, its actions, and the death of the leader. The pictures are
# left in $BLX_PICTURES, or in the current directory.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"

pictures=${BLX_PICTURES:-$PWD}
(umask 077 && printf '%s operate\n%s\n' "$(openssl rand -hex 16)" "$(openssl rand -hex 16)" >"$dir/tokens")
data=$(dirname "$0")/../../data
hosts_up --http 127.0.0.1:7480 --http-tokens "$dir/tokens"
for i in 1 2 3; do
	# It starts only when the browser has seen what it waits for.
	printf '[Service]\nExecStartPre=/bin/sh -c "while [ -e %s ]; do sleep 0.1; done"\n' "$dir/hold" \
		>"$dir/h$i/units/web.service"
	printf '[Service]\nStandardOutput=journal\nExecStart=/bin/sh -c "%s; exec sleep infinity"\n' \
		"echo '<b>ready</b> on n$i'" | tee -a "$dir/h$i/units/"{web,database}.service >/dev/null
	sed s/SocketUser=blixard/SocketUser=root/ "$data/blixard-logs.socket" >"$dir/h$i/units/blixard-logs.socket"
	sed "s|^ExecStart=.*|BindReadOnlyPaths=$BLIXARD_HELPER:/run/helper\nExecStart=/usr/bin/env /run/helper logs|" \
		"$data/blixard-logs@.service" >"$dir/h$i/units/blixard-logs@.service"
	printf 'unit %s\n' {web,database,shop,backup}.service 'app.*.service' | host_in $i tee /etc/blixard.units >/dev/null
	echo DefaultStandardOutput=journal | host_in $i tee -a /etc/systemd/system.conf >/dev/null
	host_in $i systemctl daemon-reload
	host_in $i systemctl start blixard-logs.socket systemd-journald.service
	host_in $i systemd-tmpfiles --create --prefix=/run/log
	until_true 20 host_on 1 node set "n$i" cpu=4000 memory=8192
done
host_on 1 svc define web --cpu 1000 --memory 1024
host_on 1 svc define database --cpu 3000 --memory 4096
host_on 1 --timeout 30s svc start web --node n3 --wait
host_on 1 --timeout 30s svc start database --node n1 --wait

# The browser is in the network of host 1, where it reaches nothing else. All its processes end
# with the script, which is the first of their namespace.
nsenter --net="/run/netns/${net}1" unshare --pid --fork --mount-proc --kill-child \
	"$(dirname "$0")/page.py" "$dir" "$pictures" &
browser=$!
pids+=("$browser")
wants_kill() { [ -e "$dir/kill" ] || ! kill -0 "$browser"; }
until_true 200 wants_kill
host_kill 3
wait "$browser" || fail "the page is not as expected"
"$BLIXARD" debug timeline --from "$(echo "$dir"/h?/state/data | tr ' ' ,)" -o svg \
	--since "$(($(now_ms) - $(cat "$dir/kill")))ms" >"$pictures/timeline.svg"
expect 0 "reason operator" host_on 1 why web --count 100
