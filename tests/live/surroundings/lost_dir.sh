#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A data directory that is deleted or replaced under its member.
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/../lib.sh"

has_ended() { ! kill -0 "$1"; }
is_lost() { status_is s disk.state lost; }

echo "-- a voter stops, so that it acknowledges nothing that it cannot keep"
found a b c
member a
member b
member c
settled c
freeze "$pid" # or a file may vanish while it is copied
cp -a "$dir/c" "$dir/copy"
mv "$dir/c" "$dir/old"
mv "$dir/copy" "$dir/c"
kill -CONT "$pid"
until_true 30 has_ended "$pid"
wait "$pid" && fail "c has ended without an error"
grep -q "was deleted or replaced" "$dir/c.log" || fail "c does not say why it has ended"
until_true 30 on a kv put /k 1

echo "-- a member without its log says how it can return"
rm "$dir"/c/wal/*
expect 4 "remove this member and join again" "$BLIXARD" node run --data-dir "$dir/c" \
	--socket "$dir/c.sock"

echo "-- a sole voter has the only copy in memory, so it stays and refuses writes"
found s
member s
settled s
on s kv put /k precious
on s svc define web
mv "$dir/s" "$dir/away"
until_true 30 is_lost
mv "$dir/away" "$dir/s"
until_true 30 on s kv put /back 1
freeze "$pid" # or it may make a file in between
rm -rf "$dir/s"
kill -CONT "$pid"
until_true 30 is_lost
diagnosed "the data directory of s was deleted" on s
expect 1 "kv export" on s kv put /k 2
expect 0 "/back" on s kv export /
expect 1 "such as /:services" on s doctor
expect 0 "web.service" on s kv export /:services
expect 0 "precious" on s kv get --consistent /k
