#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Disks that go back in time: that of a follower, of a voter that then helps to elect a leader, and
# of a sole voter. A replica that has diverged stops, is reported, and is rebuilt.
. "$(dirname "$0")/lib.sh"

down() { # SIGNAL NAME
	kill "-$1" "${pid_of[$2]}"
	wait "${pid_of[$2]}" 2>/dev/null || true
}
keep_image() { cp -a "$dir/$1" "$dir/$1.image"; }
restore() { rm -r "${dir:?}/$1" && mv "$dir/$1.image" "$dir/$1"; }
put() { # NAME PATH...
	local path
	for path in "${@:2}"; do
		on "$1" --timeout 30s kv put "$path" 1 >/dev/null
	done
}
has() { on "$1" kv get "$2"; }
keys() { on "$1" --timeout 30s kv export /; }
has_metric() { on "$1" metrics | grep -x "blixard_$2" >/dev/null; }
leads() { on "$1" --timeout 5s cluster transfer "$1" && status_is "$1" leader "$1"; }
# Until all groups have a leader and a majority. A member without a leader refuses without waiting.
serves() { until_true 30 on "$1" kv ls --consistent /s; }
has_ended() { ! kill -0 "${pid_of[$1]}"; }
stops() { # NAME TEXT
	local code=0
	until_true 30 has_ended "$1"
	wait "${pid_of[$1]}" || code=$?
	[ "$code" -eq 1 ] || fail "$1 ends with $code"
	grep -q "$2" "$dir/$1.log" || fail "no \"$2\" in the log of $1"
}
rebuild() { "$BLIXARD" node rebuild --data-dir "$dir/$1" "${@:2}"; }
is_quiet() { ! grep -q 'diverged\|went back\|differs' "$dir/$1.log"; }

echo "== replicas are compared, and nothing is reported"
found a b c
for name in a b c; do member "$name" --watermark none; done
ready a
settled a
expect 0 "" on a --timeout 30s shard add s /s --groups 2
expect 0 "settled" on a --timeout 60s shard status --wait
put a /plain /s/{1..6}
for name in a b c; do
	until_true 20 has_metric "$name" 'replica_matches_total [1-9][0-9]*'
	is_quiet "$name" || fail "a false alarm at $name"
done
expect 5 "in use" rebuild c --force
down TERM c
expect 5 "have not diverged" rebuild c

echo "== a follower whose disk went back says so, and catches up without a write"
keep_image c
member c --watermark none
put a /early{1..3}
until_true 20 has c /early3
matches=$(on c metrics | sed -n 's/^blixard_replica_matches_total //p')
put a /early4
until_true 20 has c /early4
has_compared() { ! has_metric c "replica_matches_total $matches"; }
until_true 20 has_compared
down KILL c
restore c
member c --watermark none
diagnosed "the disk of c went back in time" on a
has_metric c 'disk_went_back 1' || fail "no metric"
until_true 20 has c /early4

echo "== a voter with such a disk elects a leader that lacks writes: their replica stops"
down TERM c
keep_image c
member c --watermark none
ready c
until_true 20 leads a
down TERM b
put a /lost{1..3}
freeze "${pid_of[a]}"
down KILL c
restore c
member b --watermark none
member c --watermark none
ready b
serves b
put b /second{1..6} /s/7
kill -CONT "${pid_of[a]}"
# Any of its groups may notice first.
stops a "the leader's log differs from what is committed here\|is committed here, but the leader's log ends at"
# a tells the members to which it has connected again by then.
find_witness() {
	for witness in b c; do has_metric "$witness" 'peer_diverged{peer="a"} 1' && return; done
	return 1
}
until_true 20 find_witness
diagnosed "a has stopped, because its replica has diverged" on "$witness"
expect 1 "blixard node rebuild" "$BLIXARD" node run --data-dir "$dir/a" --socket none

echo "== one command rebuilds it, in all groups, and it can lead again"
prints node-rebuild rebuild a -o json
expect 1 "group 2: from a before its rebuild" "$BLIXARD" recover --from "$dir/a" \
	--data-dir "$dir/unused" --name a --member a=127.0.0.1:1
: >"$dir/a.log"
rm -r "$dir/a/groups/2"
touch "$dir/a/groups/2" # so a cannot open that replica
member a --watermark none
ready a
expect_soon 6 "a has not refilled its replica of group 2" on a --timeout 1s shard status --wait
keeps_nothing() { ! compgen -G "$dir/a/before-rebuild-*"; }
keeps_nothing && fail "a has deleted its old replicas before it has refilled them"
rm "$dir/a/groups/2"
expect 0 ", settled" on a --timeout 60s shard status --wait
until_true 20 keeps_nothing
until_true 20 has_metric "$witness" 'peer_diverged{peer="a"} 0'
until_true 20 leads a
down TERM c # so each group needs a
serves a
serves b
put a /s/{1..8}
[ "$(keys a)" = "$(keys b)" ] || fail "a and b differ"
expect 4 "" on a kv get /lost1
is_quiet a || fail "a false alarm after the rebuild"
down TERM a
down TERM b

echo "== a sole voter learns from its watermark that its disk went back"
found one
echo precious >"$dir/notes"
member one --watermark "$dir/notes"
until_true 20 grep -q "notes is another kind of file" "$dir/one.log"
down TERM one
[ "$(cat "$dir/notes")" = precious ] || fail "the file at a mistyped path was replaced"
member one
ready one
settled one
join "$(invite one learner)" learner >/dev/null
member learner
ready learner
down TERM one
keep_image one
member one
ready one
put one /lost{1..3}
until_true 20 has learner /lost3
is_quiet one || fail "a false alarm after a restart"
down TERM learner
down TERM one
restore one
expect 5 "no other voter" rebuild one --force
member one
ready one
diagnosed "the disk of one went back in time" on one

echo "== it uses the term again, so only the hash shows that its learner differs"
put one /second{1..8}
member learner
stops learner "and most voters"
grep -qx "group 0" "$dir/learner/diverged" || fail "$(cat "$dir/learner/diverged")"
expect 0 "start the member" rebuild learner
member learner
until_true 20 has learner /second8
until_true 20 same_status one learner hash

echo "== while its log is the shorter one, its learner stops for that"
down TERM one
keep_image one
member one
ready one
put one /gone{1..8}
until_true 20 has learner /gone8
down TERM one
restore one
member one
stops learner "is committed here, but the leader's log ends at"

echo "== a founder that has joined again does not lead alone with its first directory"
found first
member first
settled first
down TERM first
keep_image first
member first
ready first
join "$(invite first second voter)" second >/dev/null
member second
until_true 30 leads second
expect 0 "" on second --timeout 20s cluster remove first
down KILL first || true
rm -r "$dir/first"
join "$(invite second first)" first >/dev/null
member first
ready first
settled first
down TERM first
restore first
expect 1 "it is an old copy" "$BLIXARD" node run --data-dir "$dir/first" --socket "$dir/first.sock"
