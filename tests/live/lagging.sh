#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A member whose disk is full hears its leader, but its replica is stalled. Nothing may rely on
# that replica: not the health, not the admission of a client, and not the holder of a lock.
if [ "$(id -u)" -ne 0 ] || ! unshare -m true 2>/dev/null; then
	echo "skipped: a disk of a size needs root and mount"
	exit 77
fi
[ -n "${LAGGING_NS:-}" ] || LAGGING_NS=1 exec unshare -m "$0" "$@"
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/lib.sh"

mkdir "$dir/small"
mount -t tmpfs -o size=24m tmpfs "$dir/small"
mkdir -m 700 "$dir/small/data"
ln -s small/data "$dir/c"
found a b c
for name in a b c; do member $name; done
for name in a b c; do ready $name; done
until_true 20 on a cluster transfer a

health_is() { [ "$(on a health -o json | jq -r '"\(.health) \(.quorum_margin)"')" = "$1" ]; }
as() { "$BLIXARD" --credentials "$dir/$1.cred" --socket "$2" "${@:3}"; } # CLIENT ADDRESSES COMMAND...
for name in alice bob; do
	"$BLIXARD" client enroll --token "$(invite a $name client)" --credentials "$dir/$name.cred" >/dev/null
	until_true 20 as $name "tls://${at[c]}" kv put /$name before
done
"$BLIXARD" --socket "$dir/c.sock" lock held --ttl 9s -- sleep infinity 2>"$dir/lock.log" &
holder=$!
pids+=("$holder")
until_true 20 on c kv get /:locks/held
until_true 20 health_is "Healthy 1"

echo "-- the disk of c is full, and its log too"
dd if=/dev/zero of="$dir/small/other" bs=4k status=none 2>/dev/null || true
head -c 400000 /dev/urandom >"$dir/value"
for i in $(seq 25); do
	until_true 30 sh -c "'$BLIXARD' --socket '$dir/a.sock' kv put /big/$i - <'$dir/value'"
done
until_true 30 health_is "Degraded 0"

echo "-- it forwards nothing for a client, whose removal it cannot learn"
expect 0 "" on a client rm alice
is_refused() { ! as alice "tls://${at[c]}" --timeout 2s kv put /alice "$1"; } # VALUE
until_true 30 is_refused early
expect 1 "c lags behind its leader" as alice "tls://${at[c]}" --timeout 2s kv put /alice late
[ "$(on a kv get /alice --consistent)" != late ] || fail "a refused write was applied"
expect 0 revision as bob "tls://${at[c]}" kv put /bob "at another member"
expect 0 revision on c kv put /local "by the host's own user"

echo "-- the holder of a lock there keeps it, until it is deleted"
kill -0 "$holder" || fail "the lag alone has cost the lock"
expect 0 "" on a kv rm /:locks/held
has_ended() { ! kill -0 "$holder"; }
until_true 30 has_ended
grep -q lost "$dir/lock.log" || fail "the holder has not said why it ends"

echo "-- with space it catches up"
rm "$dir/small/other"
for i in $(seq 25); do on a kv rm "/big/$i" >/dev/null; done
until_true 60 health_is "Healthy 1"
until_true 20 as bob "tls://${at[c]}" kv put /bob again
