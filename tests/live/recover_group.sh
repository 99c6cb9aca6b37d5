#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# One group loses its majority for good, and is recovered from a replica that lags, while the system
# group takes writes. With REPLICAS=4 a second voter is left, and has entries that the first lacks.
. "$(dirname "$0")/lib.sh"

replicas=${REPLICAS:-3}
names=(a b c d e)
shards() { on "$1" shard status -o json | jq -er "$2"; }
recover() { "$BLIXARD" recover --group "$1" --data-dir "$dir/$2" "${@:3}"; }
has() { [ "$(on "$1" kv get "${@:3}")" = "$2" ]; } # NAME VALUE PATH [OPTION]

found "${names[@]}"
for name in "${names[@]}"; do member "$name"; done
for name in "${names[@]}"; do ready "$name"; done
on a --timeout 20s config set groups.replicas "$replicas" >/dev/null
on a --timeout 60s shard add s /s --groups 1 --slots 4 --wait >/dev/null
mapfile -t voters < <(shards a '.groups[1].voters[]')
outsider=$(shards a '(.groups[0].voters - .groups[1].voters)[0]')
last=${voters[0]}
lost=("${voters[@]:1:2}")
on a --timeout 20s kv put /s/kept 1 >/dev/null
until_true 20 has "$last" 1 /s/kept

echo "-- a group that may have a majority is refused"
expect 5 "stop it first" recover 1 "$last"
crash "$last"
expect 5 "cluster remove --force" recover 1 "$last" --i-understand
expect 4 "has no replica" recover 2 "$last"
expect 2 "for group 0" recover 0 "$last"

echo "-- the group takes a write that $last misses, and loses two voters"
until_true 30 on "$outsider" kv get --consistent /s/kept
lost_revision=$(on "$outsider" --timeout 30s kv put /s/lost 1 -o json | jq .revision)
crash "${lost[@]}"
member "$last"
until_true 30 on "$last" kv put /plain 1
diagnosed "blixard recover --group" on "$last"

echo "-- the advice of the messages is followed"
expect_soon 3 "--force" on "$last" --timeout 1s cluster remove "${lost[0]}"
for name in "${lost[@]}"; do
	expect 0 "" on "$last" --timeout 30s cluster remove --force "$name"
done
# The member has stored the removals once it has applied a later write.
on "$last" --timeout 20s kv put /plain 2 >/dev/null
crash "$last"
expect 1 "would make" recover 1 "$last"
until_true 30 on "$outsider" kv get --consistent /plain
expect 0 revision on "$outsider" --timeout 30s kv put /plain 3
if chown -R 1 "$dir/$last" 2>/dev/null; then
	expect 7 "run this as that user" recover 1 "$last" --i-understand
	chown -R "$(id -u)" "$dir/$last"
fi
expect 0 "made: $last the only voter" recover 1 "$last" --i-understand
expect 5 "its only voter already" recover 1 "$last" --i-understand
member "$last"

echo "-- the group works, repeats no revision, and gets its replicas again"
until_true 30 has "$outsider" 1 /s/kept --consistent
expect 4 "" on "$outsider" --timeout 20s kv get --consistent /s/lost
revision=$(on "$outsider" --timeout 20s kv put /s/new 1 -o json | jq .revision)
[ "$revision" -gt "$((lost_revision + 1000))" ] || fail "revision $revision after $lost_revision"
printf 'put /s/both 1\nput /both 1\n' | on "$outsider" --timeout 20s kv txn >/dev/null
until_true 60 shards "$outsider" '.groups[1].voters | length == 3'

echo "-- the lost voters come back, and are refused; the others do without $last"
for name in "${lost[@]}"; do member "$name"; done
for name in "${lost[@]}"; do until_true 30 status_is "$name" role removed; done
crash "$last"
until_true 30 has "$outsider" 1 /s/both --consistent
expect 4 "" on "$outsider" --timeout 20s kv get --consistent /s/lost
expect 5 "may still have a majority" recover 1 "$last" --i-understand
