#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Commands that work on stopped members refuse what they are given. Each time the test does what the
# message says, and that works. damage.sh does the same for a damaged directory.
. "$(dirname "$0")/lib.sh"

run() {
	member "$1" "${@:2}"
	ready "$1"
}
recover() { # SOURCE... [-- OPTION...]
	local from=()
	while [ $# -gt 0 ] && [ "$1" != -- ]; do
		from+=(--from "$dir/$1")
		shift
	done
	rm -rf "$dir/new"
	"$BLIXARD" recover "${from[@]}" --data-dir "$dir/new" --name new --member "new=$address" \
		--i-understand "${@:2}"
}
has() { # PATH: in the first state of the new cluster
	[ "$(sqlite3 "$dir"/new/snapshots/*.db "SELECT count(*) FROM kv WHERE path = '$1'")" = 1 ] ||
		fail "$1 is not recovered"
}
newest_in() { (cd "$dir" && find "$1" -name 'snapshot-*.db' | sort | tail -n 1 | grep .); }
in_snapshot() { # FOLDER PATH: the newest snapshot there has the path
	[ "$(sqlite3 -readonly "$dir/$(newest_in "$1")" "SELECT count(*) FROM kv WHERE path = '$2'")" = 1 ]
}
follow() { on "$1" region token 2>/dev/null | on f --timeout 20s region follow - --wait; }

address=127.0.0.1:$(port)
found a
found f
run a --snapshot-entries 8
run f
settled a
settled f
follow a >/dev/null
on a --timeout 30s shard add s /s --groups 1 --slots 2 --wait >/dev/null
for i in $(seq 20); do printf 'kv put %s 1\n' "/s/k$i" "/k$i"; done | on a shell >/dev/null
until_true 20 newest_in a/groups/1
until_true 20 in_snapshot a/snapshots /k1
stop a
cp -a "$dir/a" "$dir/older"
run a
on a kv put /late 1 >/dev/null
expect 0 "put /k1 1" on a watch /k1 --initial --ack copy --count 1
# A follower that lacks a write of a recovered cluster with shards waits for "region accept".
until_true 20 on f kv get /late
on a --timeout 20s snapshot save "$dir/a.db" >/dev/null
stop a

echo "-- sources that do not go together"
stop f
expect 1 "another cluster than $dir/a; leave one of them out" recover a f
expect 2 "give only its newest directory" recover a older
expect 0 "" recover a
has /late
expect 2 "give only one" recover a.db "$(newest_in a/snapshots)"
expect 5 "recover from that file alone" recover older a.db
expect 0 "maintenance" recover a.db
has /late

echo "-- the snapshot of one group is not enough"
expect 4 "recover from the data directory, or from a backup" recover "$(newest_in a/groups/1)"
for source in a a.db; do
	expect 0 "" recover "$source"
	has /s/k20
done

echo "-- a directory of backups is no source, but each of its files is"
mkdir "$dir/backups"
expect 1 "recover: recover from $dir/backups: the directory has neither" recover backups
newest=backup-0123abcd-a-00000001-20260102T000000Z.db
cp "$dir/a.db" "$dir/backups/$newest"
touch "$dir"/backups/backup-0123abcd-b-{00000007-20260101T000000Z.db,new}
expect 1 "such as the newest, $newest" recover backups
expect 0 "" recover "backups/$newest"
has /late

echo "-- a directory has lost its member.json"
cp -a "$dir/a" "$dir/nameless"
rm "$dir/nameless/member.json"
start_nameless() { "$BLIXARD" node run --data-dir "$dir/nameless" --socket none; }
expect 4 "member.json: missing; restore this file from a copy" start_nameless
expect 0 "" recover nameless
has /late

echo "-- a directory has only its snapshots left"
rm -r "$dir/older/wal"
echo damaged >"$dir/older/member.json"
expect 1 "give its newest file in snapshots/ instead" recover older
expect 5 "--accept-loss" recover "$(newest_in older/snapshots)"
expect 0 "" recover "$(newest_in older/snapshots)" -- --accept-loss
has /k1

echo "-- a directory has only the end of its log left"
cp -a "$dir/a" "$dir/tail"
find "$dir/tail" -name 'snapshot-*.db' -delete
dd if=/dev/zero of="$(find "$dir/tail/wal" -name '*.seg' | sort | head -n 1)" bs=4096 seek=1 count=8 \
	conv=notrunc status=none
expect 1 "add --skip-damage for the latest writes alone" recover tail
expect 5 "--accept-loss" recover tail -- --skip-damage
expect 5 "omit --i-understand to see the plan" recover tail -- --skip-damage
expect 1 "missing (add other directories" "$BLIXARD" recover --from "$dir/tail" --skip-damage \
	--data-dir "$dir/new" --name new --member "new=$address"
expect 0 "" recover tail -- --skip-damage --accept-loss
has /late

echo "-- a paired cluster follows the recovered one"
expect 0 'run "blixard region unpair ID", and let it follow with a new' recover a
run new
run f
expect 0 "" on new region unpair "$(status f cluster_id)"
expect 0 "" follow new
on new kv put /after 1 >/dev/null
until_true 20 on f kv get /after

echo "-- a trigger gets old values again, because its consumer may have seen lost writes"
expect 0 "put /k1 1" timeout 30 "$BLIXARD" --socket "$dir/new.sock" watch /k1 --ack copy --count 1

echo "-- a token is not repeated, also where it does not belong"
token=$(on new region token 2>/dev/null)
hides() { # CODE ARG...
	expect "$1" "blxtoken-..." "${@:2}"
	[[ $("${@:2}" 2>&1) != *"${token:30:16}"* ]] || fail "${*:2:4} prints the token"
}
hides 2 on new region follow "$token"
hides 2 on new region follow "token=$token" -o json
hides 2 "$BLIXARD" cluster join "$token"
hides 2 on new token rm "$token"
hides 0 on f region pair "$token" -o json

echo "-- the doctor's advice for a full quota"
on new config set quota.keys 1 >/dev/null
diagnosed 'raise the limit with "blixard config set quota.keys LIMIT"' on new
on new config set quota.keys 1000 >/dev/null
until_true 20 on new kv put /more 1 # the limit reaches the groups a moment later
lacks_finding() { [[ $(on new doctor) != *quota* ]]; }
until_true 20 lacks_finding

echo "-- a new member needs an empty directory, and bundles are not overwritten"
mkdir "$dir/bundles"
bundle() { "$BLIXARD" cluster init --bundle "$dir/bundles" "x=$address"; }
init() { "$BLIXARD" cluster init --data-dir "$dir/$1" --from "$dir/bundles/x.bundle"; }
expect 0 "" bundle
expect 5 "use it, or remove all bundles first" bundle
rm "$dir"/bundles/*.bundle
expect 0 "" bundle
expect 5 "choose an empty directory" init a
mkdir "$dir/other"
touch "$dir/other/file"
expect 5 "choose an empty one" init other
expect 0 "" init x
