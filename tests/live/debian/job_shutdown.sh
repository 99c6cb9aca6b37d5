#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The host of the leader shuts down while it runs jobs of installed units. systemd leaves a oneshot
# unit failed and a simple one inactive, and both runs must be Lost. Two services stop in the reverse
# order of "after".
# shellcheck source-path=SCRIPTDIR disable=SC2119 # hosts_up needs no arguments
BLX_LIVE_DIR=/tmp # short, for sockets
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/hosts.sh"

types=(oneshot simple)
printf 'unit %s.service\n' "${types[@]}" >"$dir/units.list"
printf '%s\n' 'unit db.service' 'unit app.service' 'command /srv/shared/worker' >>"$dir/units.list"
install -m 755 /dev/stdin "$dir/shared/worker" <<'END'
#!/bin/sh
trap 'sleep "$2"; echo "$1" >>/srv/shared/stopped; exit' TERM # a slow stop
while :; do sleep 1000 & wait; done # until it is stopped
END
for i in 1 2 3; do
	mkdir -p "$dir/h$i/units"
	for type in "${types[@]}"; do
		printf '[Service]\nType=%s\nExecStart=/bin/sleep infinity\n' "$type" >"$dir/h$i/units/$type.service"
	done
done
hosts_up

leader=$(host_on 1 cluster status -o json | jq -er .leader)
host=$(number "$leader")
other=$((host % 3 + 1))
has_process() { [ "$(host_in "$host" systemctl show -P MainPID "$1.service")" != 0 ]; }
for type in "${types[@]}"; do
	host_on "$other" --timeout 60s job define "$type" --on "$leader" >/dev/null
done
host_on "$other" svc define db --on "$leader" -- /srv/shared/worker db 0 >/dev/null
host_on "$other" svc define app --on "$leader" --after db -- /srv/shared/worker app 1 >/dev/null
for service in db app; do host_on "$other" svc start "$service" >/dev/null; done
for type in "${types[@]}"; do until_true 60 has_process "$type"; done
until_true 60 host_in "$host" systemctl is-active -q blixard-order-app.service

host_shut_down "$host"
for type in "${types[@]}"; do
	expect 1 "is Lost on $leader" host_on "$other" --timeout 90s job wait "$type"
done
[ "$(xargs <"$dir/shared/stopped")" = "app db" ] || fail "they stopped as: $(cat "$dir/shared/stopped")"
echo "OK: both runs are lost"
