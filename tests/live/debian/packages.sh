#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Debian's nginx becomes a shared service and its Redis an exclusive one, from the state in which
# apt leaves them: enabled and running on all three hosts.
# shellcheck source-path=SCRIPTDIR disable=SC2119 # hosts_up needs no arguments
BLX_LIVE_DIR=/tmp # short, for sockets
here=$(dirname "$0")
. "$here/../lib.sh"
. "$here/hosts.sh"

blixard() { host_on "$1" --timeout 120s "${@:2}"; }
serves() { # I: nginx answers there
	host_in "$1" bash -c 'exec 3<>/dev/tcp/127.0.0.1/80; printf "GET / HTTP/1.0\r\n\r\n" >&3; cat <&3' |
		grep 'Welcome to nginx'
}
is_silent() { ! serves "$1"; }
has_redis() { host_in "$1" pgrep -x redis-server; }
redis_is_only_on() { [ "$(tail -n 1 "$dir/samples" | cut -d' ' -f2)" = "$1" ]; }

printf 'unit %s.service\n' nginx redis-server >"$dir/units.list"
hosts_up
for i in 1 2 3; do
	expect 0 enabled host_in "$i" systemctl is-enabled nginx redis-server
	expect 0 PONG host_in "$i" redis-cli ping
	expect 0 nginx serves "$i"
done

echo "-- the first start waits for a copy of apt that is slow to stop"
printf '[Service]\nExecStop=+/bin/sleep 2\n' | install -D -m 644 /dev/stdin \
	"$dir/h2/units/redis-server.service.d/slow.conf"
host_in 2 systemctl daemon-reload
host_in 1 systemctl stop redis-server
"$here/witness.py" sample "$dir" redis-server >"$dir/samples" &
pids+=($!)
until_true 30 redis_is_only_on 23
blixard 1 svc define redis --unit redis-server.service --stop-timeout 3s
blixard 1 svc start redis --node n1 --wait
until_true 30 redis_is_only_on 1
expect 0 PONG host_in 1 redis-cli ping

echo "-- a shared service starts, and a drain moves both"
blixard 1 svc define nginx --shared
blixard 1 svc start nginx --node n1 --wait
expect 0 nginx serves 1
blixard 1 node drain n1 --wait
owner=$(number "$(field 1 redis node)")
expect 0 PONG host_in "$owner" redis-cli ping
expect 0 nginx serves "$(number "$(field 1 nginx node)")"
until_true 30 is_silent 1

echo "-- the enabled Redis does not start at boot, nor as a maintainer script starts it"
host_kill 1
host_boot 1
host_in 1 invoke-rc.d redis-server start || true
host_ready 1
expect 0 enabled host_in 1 systemctl is-enabled redis-server
expect 1 '' has_redis 1
until_true 30 redis_is_only_on "$owner"

# The copies of apt on n2 and n3 have ended before the first one of the cluster, on n1.
overlaps=$(awk '$2 ~ /1/ { started = 1 } started && length($2) > 1' "$dir/samples")
[ -z "$overlaps" ] || fail "Redis ran on two hosts: $overlaps"
