#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Three members with leases for reads: reads of a limited age, what a leader that is stopped and
# continued says, and a quota.
. "$(dirname "$0")/lib.sh"

names=(a b c)
found "${names[@]}"
for name in "${names[@]}"; do member "$name" --lease-reads; done
for name in "${names[@]}"; do settled "$name"; done
find_leader() { leader=$(status a leader) && status_is "$leader" state leader; }

echo "-- the leader answers under its lease"
on a kv put /x 1 >/dev/null
leased() { status "$leader" counters.read_lease_reads; }
for _ in $(seq 50); do
	for name in "${names[@]}"; do
		[ "$(on "$name" kv get /x --consistent)" = 1 ] || fail "$name reads something else"
	done
	until_true 20 find_leader
	[ "$(leased)" -gt 20 ] && break
done
[ "$(leased)" -gt 20 ] || fail "only $(leased) reads under a lease"
echo "ok: $(leased) reads under $(status "$leader" counters.read_leases) leases"

echo "-- stopped for longer than an election takes, and continued, it knows better than to answer"
until_true 20 find_leader
freeze "${pid_of[$leader]}"
[ "$leader" = a ] && other=b || other=a
until_true 30 on "$other" kv put /x 2
kill -CONT "${pid_of[$leader]}"
[ "$(on "$leader" --timeout 10s kv get /x --consistent)" = 2 ] || fail "an old value"
echo "ok: 2"

echo "-- reads of a limited age"
for name in "${names[@]}"; do
	[ "$(on "$name" --timeout 10s kv get /x --max-age-ms 1)" = 2 ] || fail "$name: an old value"
done
expect 2 "exclude each other" on a kv get /x --max-age-ms 5 --consistent
expect 2 "--max-age-ms" on a kv get /x --max-age-ms 0
echo "ok: 2 everywhere"

echo "-- more than one transaction may remove is removed in parts"
for i in $(seq 9); do
	seq -f "put /many/$i/%g x" 1000 | on a --timeout 10s kv txn - >/dev/null
done
expect 0 "revision" on a --timeout 20s kv rm -r /many
[ -z "$(on a kv ls /many --consistent)" ] || fail "something is left"

echo "-- a quota"
expect 2 "must be a number" on a config set quota.keys many
expect 2 "a setting is a name" on a config set quota/keys 1
expect 0 "0" on a config get quota.keys
expect 4 "not found" on a config get quota.typo
expect 0 "revision" on b --timeout 10s config set quota.keys 5
expect 0 "5" on b config get quota.keys --consistent
on a --timeout 10s kv put /y 1 >/dev/null
expect 7 "quota" on a --timeout 10s kv put /z 1
expect 0 "" on a --timeout 10s kv put /y 2
expect 0 "" on c --timeout 10s kv rm /y
expect 0 "" on a --timeout 10s kv put /z 1
[ "$(on a --timeout 10s kv get --consistent /z)" = 1 ] || fail "the value is not there"
[ "$(status a quota_keys)" = 5 ] || fail "the status does not tell the quota"
expect 0 "limit of the number of keys" on a config ls
[ "$(on a config ls -o json | jq -r '.["quota.keys"].value')" = 5 ] || fail "config ls as JSON"
expect 0 "revision" on a config unset quota.keys
expect 0 "" on a kv put /many/more 1
expect 0 'unknown setting "colour"' on a config set colour blue
