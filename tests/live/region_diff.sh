#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The diff and the replay after a forced promotion, a recovery and a disk that went back.
# region_diff.sh plain|shards
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/lib.sh"

mode=$1
up() {
	member "$1"
	ready "$1"
}
run() { on "$1" --timeout 60s "${@:2}" >/dev/null; }
has() { [ "$(on "$1" kv get "$2" --consistent)" = "$3" ]; } # MEMBER PATH VALUE
in_state() { on "$1" region status -o json | jq -e ".state == \"$2\""; }
follow() { on "$2" region token 2>/dev/null | run "$1" region follow - "${@:3}"; }

# pair PRIMARY FOLLOWER: two new clusters with the same values.
pair() {
	local key
	found "$1"
	found "$2"
	up "$1"
	up "$2"
	settled "$1"
	settled "$2"
	[ "$mode" = plain ] || run "$1" shard add s /s --groups 2 --slots 16 --wait
	for key in /s/{a,b,c,d,e,f} /u/{a,b}; do
		run "$1" kv put "$key" base
	done
	follow "$2" "$1" --wait
}

# catch_up FOLLOWER HEARTBEAT: waits for the writes so far, and for a later heartbeat than that.
# Without one, a follower cannot tell that its source has lost writes to shards.
catch_up() {
	run "$1" region status --wait
	[ "$mode" = plain ] || until_true 20 has_later_heartbeat "$1" "$2"
}
heartbeat_of() { on "$1" kv get /:timeline/shards 2>&1 | cksum || true; }
has_later_heartbeat() { [ "$(heartbeat_of "$1")" != "$2" ]; }

# diff_is MEMBER LINE...: it is diverged, with these lines of "FATE PATH".
diff_is() {
	local listed
	until_true 30 in_state "$1" diverged
	listed=$(on "$1" region diff | awk 'NR > 1 { print $1, $2 }' | sort)
	[ "$listed" = "$(printf '%s\n' "${@:2}" | sort)" ] || fail "the diff of $1 has: $listed"
	on "$1" region diff -o json >"$dir/diff"
}

echo "-- a forced promotion"
pair a b
run b region pause
run a kv put /s/new old
run a kv put /s/twice same
run a kv put /s/b old
run a kv rm /s/c
run a kv rm /s/d
run a kv rm /s/e
run a kv put /s/e old
run a kv put /u/b old
crash a
run b region promote --force
run b kv rm /s/a
run b kv rm /u/a
run b kv rm /s/b
run b kv put /s/d new
run b kv rm /s/e
run b kv put /s/f new
run b kv put /s/twice same
up a
run b region status --wait
follow a b
diff_is a "lost /s/new" "lost /s/c" "lost /u/b" "superseded /s/b" "superseded /s/d" \
	"superseded /s/e" "kept /s/twice"
expect 5 "3 of the paths" on b region replay "$dir/diff"
for key in /s/a /u/a /s/b /s/c /s/e; do
	expect 4 "" on b kv get "$key" --consistent
done
has b /s/new old
has b /u/b old
has b /s/d new
run a region accept --wait
crash a
crash b

echo "-- a recovery from a backup that lacks only a deletion, and then a write"
pair c d
run c snapshot save "$dir/c.db"
heartbeat=$(heartbeat_of c)
run c kv rm /s/a
catch_up d "$heartbeat"
crash c
"$BLIXARD" recover --from "$dir/c.db" --data-dir "$dir/r" --name r --i-understand \
	--member "r=127.0.0.1:$(port)" >/dev/null 2>&1
up r
run r kv rm /s/b
follow d r
diff_is d "lost /s/a"
expect 0 "applied" on r region replay "$dir/diff"
expect 4 "" on r kv get /s/a --consistent
run d region accept --wait
crash d
crash r

echo "-- the primary is started from a copy of its disk, and passes its follower"
pair e f
freeze "${pid_of[e]}"
cp -a "$dir/e" "$dir/copy"
kill -CONT "${pid_of[e]}"
heartbeat=$(heartbeat_of e)
run e kv put /s/first 1
run e kv put /s/a first
run e kv rm /s/b
catch_up f "$heartbeat"
run f region pause
crash e
rm -r "$dir/e"
mv "$dir/copy" "$dir/e"
up e
for i in 1 2 3 4 5 6 7 8; do
	run e kv put /s/c "second$i"
	run e kv put /u/a "second$i"
done
run f region resume
if [ "$mode" = plain ]; then
	diff_is f "lost /s/first" "lost /s/a" "lost /s/b"
	expect 0 "applied" on e region replay "$dir/diff"
else
	diff_is f "unknown /s/first" "unknown /s/a" "unknown /s/b" "unknown /s/c" "unknown /u/a"
	expect 5 "5 of the paths" on e region replay "$dir/diff"
fi
has f /s/c base || fail "the follower has mixed both histories"
run f region accept --wait
has f /s/c second8

echo "-- the primary goes back again, and its follower is promoted"
crash e
cp -a "$dir/e" "$dir/copy"
up e
heartbeat=$(heartbeat_of e)
run e kv put /s/forgotten 1
catch_up f "$heartbeat"
crash e
rm -r "$dir/e"
mv "$dir/copy" "$dir/e"
up e
run e kv put /s/third 1
run e region demote
run f region promote --force --wait
follow e f
if [ "$mode" = plain ]; then
	diff_is e "lost /s/third"
else
	diff_is e "unknown /s/third" "unknown /s/forgotten"
fi
on f region replay "$dir/diff" >/dev/null 2>&1 || true
has f /s/forgotten 1 || fail "the replay has removed what the old primary had forgotten"
