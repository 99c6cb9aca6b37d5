#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A member that restarts without a majority cannot apply its log. Its answers say so.
. "$(dirname "$0")/lib.sh"

found a b c
member a
member b
expect 0 "" on a cluster wait --timeout 30s
expect 0 "" on a kv put /hello world
kill "${pids[@]}"
for pid in "${pids[@]}"; do wait "$pid" || fail "a member did not stop well"; done
pids=()

echo "-- alone"
doubt="has heard no leader since it started"
member a
until_true 20 on a kv ls /
expect 4 "$doubt" on a kv get /hello
expect 4 "$doubt" on a svc show web
expect 4 "Service not found: web; the member $doubt" on a svc status web
expect 0 "$doubt" on a kv ls /
expect 0 "$doubt" on a svc ls
expect 0 "$doubt" on a sql "SELECT count(*) FROM kv"

echo "-- with a majority again"
member b
expect 0 "" on a cluster wait --timeout 30s
[ "$(on a kv get /hello 2>&1)" = world ] || fail "the value is missing, or comes with a warning"
[[ "$(on a kv get /absent 2>&1)" == *"not found" ]] || fail "an absent value is still in doubt"
[[ "$(on a svc status web 2>&1)" != *"$doubt"* ]] || fail "an absent service is still in doubt"
