#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The clients of a new member have their rights before its replica knows anything of the cluster.
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/lib.sh"

found a
member a --snapshot-entries 5 --log-bytes 200000 --segment-bytes 262144
settled a
on a acl set own "uid:$(id -u)" '/:leases/*' read,write
on a config set acl.enabled 1
lease=$(on a lease grant --ttl 1h)

# The log loses its beginning, and the snapshot takes minutes.
on a config set snapshot.install_rate 4096
head -c 100000 /dev/urandom >"$dir/value"
for i in $(seq 20); do on a --timeout 30s kv put "/fill/$i" - <"$dir/value" >/dev/null; done
expect 0 "" join "$(invite a b)" b
member b
knows_leader() { [[ $(status b leader) != @(""|null) ]]; }
until_true 30 knows_leader

expect 0 "" on b --timeout 20s lease keep "$lease"
expect 7 "uid:$(id -u) has no right" on b --timeout 20s kv put /other 1
status_is b cluster_version 1 || fail "b has caught up too early for this test"
