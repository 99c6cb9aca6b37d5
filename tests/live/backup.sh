#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A backup is confirmed by a majority, or fails. A stale one must be asked for, and says so.
. "$(dirname "$0")/lib.sh"

is_marked() { # FILE CONSISTENCY
	expect 0 "\"$2\"" "$BLIXARD" snapshot inspect "$dir/$1" -o json
}
holds() { # FILE PATH VALUE
	expect 0 "$3" sqlite3 "$dir/$1" "SELECT value FROM kv WHERE path = '$2'"
}
is_refused() { # NAME CODE TEXT
	expect "$2" "$3" on "$1" --timeout 20s snapshot save "$dir/none.db"
	[ -z "$(find "$dir" -name 'none.db*')" ] || fail "a refused save left a file"
}

found a
member a
ready a
on a kv put /z plain >/dev/null
expect 0 saved on a snapshot save "$dir/first.db"
is_marked first.db confirmed

echo "-- a follower that has no copy of its source refuses"
found f
member f
ready f
settled f
settled a
join "$(invite a b)" b &>/dev/null
on f region follow "unix:$dir/absent.sock" >/dev/null
expect 1 "has no copy of its source yet" on f snapshot save "$dir/none.db"
on a region token 2>/dev/null | on f --timeout 20s region follow - >/dev/null
is_streaming() { on f region status -o json | jq -e '.state == "streaming"'; }
until_true 30 is_streaming
expect 0 "is not the primary" on f snapshot save "$dir/follower.db"
is_marked follower.db not_primary
holds follower.db /z plain
crash f

echo "-- a member that has joined, and has never heard a leader, refuses"
on a --timeout 30s shard add s /s --groups 2 --slots 4 --wait >/dev/null
on a kv put /s/x sharded >/dev/null
crash a
member b
until_true 20 status b name
is_refused b 3 "no quorum"
is_refused b 3 "--stale"
expect 0 "is stale" on b snapshot save --stale "$dir/empty.db"
is_marked empty.db stale
expect 0 "is stale" "$BLIXARD" snapshot verify "$dir/empty.db"

echo "-- its first backup with a leader has all groups"
member a
until_true 30 on b snapshot save "$dir/cut.db"
is_marked cut.db confirmed
holds cut.db /s/x sharded

echo "-- a stale backup with shards is whole, or fails"
expect 3 "save at another member" on b snapshot save --stale "$dir/none.db"
expect 0 "is stale" on a snapshot save --stale "$dir/folded.db"
holds folded.db /s/x sharded
holds folded.db /z plain
expect 0 "is a stale backup" "$BLIXARD" recover --from "$dir/folded.db" --data-dir "$dir/n" \
	--name n --member "n=127.0.0.1:$(port)" --i-understand

echo "-- a removed member refuses"
on a --timeout 20s cluster remove b >/dev/null
until_true 30 status_is b role removed
is_refused b 1 "was removed"

echo "-- a second restore of one backup repeats neither the id nor a revision"
address=127.0.0.1:$(port)
last_id=none last_revision=0
for name in r1 r2; do
	"$BLIXARD" recover --from "$dir/first.db" --data-dir "$dir/$name" --name r --member "r=$address" \
		--i-understand >/dev/null
	member $name
	ready $name
	status_above $name revision "$last_revision" || fail "$name repeats revisions up to $last_revision"
	! status_is $name cluster_id "$last_id" || fail "$name repeats the id"
	on $name kv put /z "$name" >/dev/null
	last_id=$(status $name cluster_id) last_revision=$(status $name revision)
	stop $name
done
