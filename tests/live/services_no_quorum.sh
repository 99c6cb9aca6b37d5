#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# What an operator sees while a group of sharded services has no quorum, and group 0 has one.
. "$(dirname "$0")/lib.sh"

names=(a b c)
found "${names[@]}"
for name in "${names[@]}"; do
	member "$name" --services --run-dir "$dir/run-$name"
done
for name in "${names[@]}"; do until_true 20 on "$name" node show "$name"; done
via=a
b() { on "$via" --timeout 20s "$@"; }
says() { [[ $(on "$via" --timeout 1s "${@:2}" 2>&1) == *"$1"* ]]; } # TEXT WORD...

expect 0 "" b svc define web
expect 0 "" b config set groups.replicas 1
expect 0 "" b shard add svc /:services --groups 1 --wait
lost=$(b shard status -o json | jq -r '.groups[1].voters[0]')
[ "$lost" != a ] || via=b

echo "-- the nodes are shown while the group's leader does not answer"
kill -STOP "${pid_of[$lost]}"
expect 0 "the free resources are not known" on "$via" --timeout 1500ms node ls
kill -9 "${pid_of[$lost]}"
until_true 20 b kv put /plain x
until_true 20 says "knows no leader of group 1" svc ls

echo "-- the nodes are shown without their free resources"
expect 0 "the free resources are not known" b node ls
prints node-show b node show "$via" -o json
jq -e '.cpu > 0 and .cpu_free == null' <<<"$printed" || fail "$printed"

echo "-- services that cannot be read do not look absent"
expect 0 "Services: Not known" b top
prints status b status -o json
jq -e 'all(.members[]; .services == null)' <<<"$printed" || fail "$printed"

echo "-- a drain that cannot be awaited says that it has begun"
expect 3 "the drain has begun" b node drain "$via" --wait
until_true 20 says Draining node show "$via" # its replica may lag
expect 0 Draining b node show "$via"
