#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# redis.sh MODULE: examples/redis under Debian's unchanged unit, through kills and a lost disk.
# shellcheck source-path=SCRIPTDIR
BLX_LIVE_DIR=/tmp # short, for sockets
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/hosts.sh"
module=${1:?the module}
written=0

redis() { host_in "$1" redis-cli -e "${@:2}"; } # I ARGUMENT...
unit() { host_in "$1" systemctl "${@:2}" redis-server.service; }
member() { "$BLIXARD" --socket "$dir/h$1/run/redis/blixard.sock" "${@:2}"; }
leader() { member "$1" cluster status -o json | jq -er '.leader | ltrimstr("n")'; }
logged() { host_in "$1" grep -q "$2" /var/log/redis/redis-server.log; }
has_three_voters() { member "$1" cluster members -o json | jq -se '[.. | select(.role? == "voter")] | length == 3'; }

configure() { # I bootstrap|TOKEN
	host_in "$1" sh -ec "sed -i /^loadmodule/d /etc/redis/redis.conf
		echo loadmodule /usr/lib/blixard-redis.so n$1 10.79.0.$1:7400 $2 >>/etc/redis/redis.conf"
	unit "$1" reset-failed
	unit "$1" restart || fail "Redis does not start: $(host_in "$1" tail /var/log/redis/redis-server.log)"
}

join() { configure "$1" "$(member "$2" token create --name "n$1" -o json | jq -er .token)"; } # I THROUGH

write_at() { # I
	written=$((written + 1))
	until_true 60 redis "$1" blx.set "/k/$written" "v$written"
}

check_at() { # I: it has each acknowledged write
	until_true 60 redis "$1" blx.get /k/1
	[ "$(seq -f 'blx.get /k/%g' $written | host_in "$1" redis-cli)" = "$(seq -f v%g $written)" ] ||
		fail "host $1 lacks a write"
}

trap hosts_down EXIT
[ "$(id -u)" = 0 ] || cannot "hosts in namespaces need root"
net_up 3 || cannot "no network namespaces can be made"
for i in 1 2 3; do
	disk=$dir/h$i/disk
	install -D "$module" "$disk/usr/lib/blixard-redis.so"
	for library in $(ldd "$module" | awk '$2 == "=>" { print $3 }'); do
		[ -e "$debian$library" ] || install -D -m 644 -t "$disk/usr/lib" "$library"
	done
	touch "$dir/h$i/mounts"
	mkdir -p "$disk/etc/systemd/system"
	for other in nginx postgresql postgresql@; do ln -s /dev/null "$disk/etc/systemd/system/$other.service"; done
	"$rig/systemd.sh" start "$dir/h$i" "$net$i" "$debian" || cannot "host $i does not boot"
done
for i in 1 2 3; do until_true 120 host_has_booted $i; done

echo "-- three servers form a cluster under their filter"
configure 1 bootstrap
write_at 1
join 2 1
join 3 1
until_true 60 has_three_voters 1
expect 0 "Seccomp:	2" host_in 1 cat "/proc/$(unit 1 show -P MainPID)/status"
[ -z "$(unit 1 show -P DropInPaths)" ] || fail "the unit is changed"
write_at 2
check_at 3
expect 0 "" redis 3 blx.get /absent
expect 1 "ERR" redis 3 blx.set no-path 1
expect 1 "belongs to the cluster" redis 3 blx.set /:config/acl.enabled 1
expect 0 "" member 2 snapshot save "$dir/backup.db"

echo "-- the leader is killed while its child saves"
i=$(leader 1)
redis "$i" mset a 1 b 2 c 3 >/dev/null
redis "$i" config set rdb-key-save-delay 60000000 >/dev/null
redis "$i" bgsave >/dev/null
until_true 10 host_in "$i" pgrep -f ^redis-rdb-bgsave
child=$(host_in "$i" pgrep -f ^redis-rdb-bgsave)
[ -z "$(host_in "$i" find "/proc/$child/fd" -lname '*/blixard*')" ] || fail "the child holds the directory"
holders=$(host_in "$i" ss -Htanp 'sport = :7400 or dport = :7400')
[[ $holders = *pid=* && $holders != *"pid=$child,"* ]] || fail "the child holds a socket: $holders"
unit "$i" kill --kill-whom=main --signal=KILL
write_at $((i % 3 + 1))
write_at "$i"
check_at "$i"

echo "-- all are killed at once, and a host loses its power"
for i in 1 2 3; do unit $i kill --signal=KILL; done
write_at 1
host_kill 3
write_at 2
"$rig/systemd.sh" start "$dir/h3" "${net}3" "$debian"
check_at 3

echo "-- the first host loses its disk, begins no second cluster, and joins again"
unit 1 stop
host_in 1 sh -c 'rm -r /var/lib/redis/*'
unit 1 start 2>/dev/null && fail "it has started without its data"
until_true 10 logged 1 "shows an earlier member.*For a new cluster"
unit 1 stop
write_at 2
until_true 60 member 2 cluster remove n1
join 1 2
until_true 60 has_three_voters 2
unit 2 stop
write_at 1
check_at 1
check_at 3
