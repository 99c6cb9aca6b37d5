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

echo "-- a cleanup removes the segments of all members: they stop, and a recovery loses nothing"
stop a b
found x y z
for name in x y z; do member $name; done
settled x
on x kv put /k precious
rm "$dir"/[xyz]/wal/*.seg
for name in x y z; do
	until_true 30 has_ended "${pid_of[$name]}"
	grep -q "a file of the log in the data directory" "$dir/$name.log" || fail "$(cat "$dir/$name.log")"
done
recovers() { # NAME OPTION...
	"$BLIXARD" recover "${@:2}" --accept-loss --i-understand --data-dir "$dir/$1" --name "$1" --member "$1=127.0.0.1:$(port)"
	member "$1"
	ready "$1"
	expect 0 precious on "$1" kv get --consistent /k
}
recovers r --from "$dir/x" --from "$dir/y" --from "$dir/z"

echo "-- a sole voter saves its data, too, if its snapshot goes"
rm "$dir"/r/snapshots/*
until_true 30 status_is r disk.state lost
expect 1 "a snapshot in the data directory" on r kv put /k 2
stop r
recovers t --from "$dir/r"
stop t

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
