#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Who changed a value, also when older changes were discarded.
. "$(dirname "$0")/lib.sh"

found a
member a
settled a
on a kv put /old 1
on a kv put /brief 1 --ttl 1s
on a svc define web
on a svc define other
expect 0 "by uid:$(id -u) at a pid" on a why /old
expect 4 "has not changed since revision 1" on a why /never
prints why on a why web -o json
jq -e '[.changes[].path] == ["/:services/web"]' <<<"$printed" || fail "$printed"
has_expired() { ! on a kv get /brief; }
until_true 20 has_expired
expect 0 "delete /brief because of /:leases/" on a why /brief

echo "-- after more changes than the member keeps"
for _ in {1..24}; do head -c 1000000 /dev/zero | on a --timeout 20s kv put /large - >/dev/null; done
for i in 1 2 3; do on a kv put /new $i >/dev/null; done
expect 4 "keeps no older changes" on a why /old
expect 0 "no longer kept" on a why /new
prints why on a why /new --count 2 -o json
jq -e '[.changes[].created] == [false, false]' <<<"$printed" || fail "$printed"
