#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The directory of a sole member with shards is damaged in many ways. Each time the member refuses
# to start, the test follows its advice, and the recovery has all that can be read, or says what not.
. "$(dirname "$0")/lib.sh"

run() { member "$1" "${@:2}"; }
stop_last() {
	kill "$pid"
	wait "$pid"
}
copy() {
	rm -rf "$dir/rot" "$dir/new"
	cp -a "$dir/a" "$dir/rot"
}
flip() { # TEXT: in the log
	local file
	file=$(grep -l "$1" "$dir"/rot/wal/*.seg)
	printf '#' | dd of="$file" bs=1 conv=notrunc status=none \
		seek="$(grep -abo "$1" "$file" | head -n 1 | cut -d: -f1)"
}
newest_in() { find "$dir/$1" -name 'snapshot-*.db' | sort | tail -n 1; }
is_refused() { # REASON
	local start=(timeout 20 "$BLIXARD" node run --data-dir "$dir/rot" --socket "$dir/rot.sock")
	expect 1 "$1" "${start[@]}"
	expect 1 'otherwise run "blixard recover"' "${start[@]}"
}
recover() {
	rm -rf "$dir/new"
	"$BLIXARD" recover --from "$dir/rot" --data-dir "$dir/new" --name new --member "new=${at[a]}" \
		--i-understand "$@"
}
has() { # COUNT PATTERN: in the first state of the new cluster
	local count
	count=$(sqlite3 "$dir"/new/snapshots/*.db "SELECT count(*) FROM kv WHERE path GLOB '$2'")
	[ "$count" = "$1" ] || fail "$count instead of $1 keys are $2"
}
has_all() { has 30 '/s/early*' && has 30 '/early*' && has 3 '/late*'; }
enroll() { # MEMBER
	on "$1" token create --role client --name alice 2>/dev/null |
		"$BLIXARD" client enroll --credentials "$dir/alice.cred" --token -
}

found a
run a --snapshot-entries 16 --segment-bytes 262144 --zone west
ready a
enroll a &>/dev/null
on a --timeout 30s shard add s /s --groups 1 --slots 2 --wait >/dev/null
for i in $(seq 30); do printf 'kv put %s\n' "/s/early$i s$i." "/early$i early-value-$i."; done | on a shell >/dev/null
in_snapshot() { # FOLDER PATH: the newest snapshot there has the path
	[ "$(sqlite3 -readonly "$(newest_in "$1")" "SELECT count(*) FROM kv WHERE path = '$2'")" = 1 ]
}
until_true 20 in_snapshot a/groups/1 /s/early2
until_true 20 in_snapshot a/snapshots /early2
stop_last
run a --snapshot-entries 100000 --segment-bytes 262144
ready a
for i in 1 2 3; do on a kv put "/late$i" "late-value-$i" >/dev/null; done
stop_last

echo "-- an entry that a snapshot covers"
copy
flip 'early-value-2\.'
is_refused "damaged at offset"
expect 0 "is damaged. Records that cannot be read: 1." recover
has_all

echo "-- an entry that no snapshot covers"
copy
flip late-value-2
is_refused "damaged at offset"
expect 5 "group 0 lacks writes" recover
expect 0 "--skip-damage applies them" recover --accept-loss
has 30 '/s/early*'
has 1 '/late*'
expect 5 "group 0 lacks 1 entries" recover --skip-damage
expect 0 "missing (accepted)" recover --skip-damage --accept-loss
has 2 '/late[13]'

echo "-- the mark of the log"
copy
: >"$dir/rot/wal/wal.mark"
is_refused "wal.mark"
expect 0 "wal.mark is damaged or missing" recover
has_all

echo "-- the whole log"
copy
rm "$dir"/rot/wal/*.seg
is_refused "segments are missing"
expect 5 "may lack writes" recover
expect 0 "only snapshots are left" recover --accept-loss
has 2 '*/early1'
has 0 '/late*'

echo "-- the snapshots of a group"
copy
printf 'XXXXXXXX' | dd of="$(newest_in rot/groups/1)" bs=1 seek=100 conv=notrunc status=none
is_refused "(use another copy): "
# Long paths push neither the cause nor the remedy out of a message.
deep=$dir/$(printf '%0200d/%0200d' 1 2)
mkdir -p "$deep"
cp -a "$dir/rot" "$deep"
for text in "(use another copy): " 'otherwise run "blixard recover"'; do
	expect 1 "$text" timeout 20 "$BLIXARD" node run --data-dir "$deep/rot" --socket "$dir/rot.sock"
done
expect 4 "No such file or directory" on a kv import "$deep/none"
expect 0 "nothing is lost by that" recover
has_all
rm -r "$dir/rot/groups" "$dir/rot/snapshots"
is_refused "is missing"
expect 0 "the log is read from its start" recover
has_all

echo "-- the identity"
copy
sed -i 's/127.0.0.1/127.0.0.9/' "$dir/rot/member.json"
is_refused "member.json: damaged; restore this file from a copy"
expect 0 "member.json is damaged or missing" recover
has_all
cp "$dir/a/member.json" "$dir/rot/member.json"
run rot
ready rot
expect 5 "stop it first" recover
stop_last

echo "-- a directory that may only be read stays as it is"
copy
before=$(find "$dir/rot" -type f -exec cksum {} + | sort)
chmod -R a-w "$dir/rot"
without_privileges=()
[ "$(id -u)" -ne 0 ] || without_privileges=(setpriv --bounding-set -dac_override)
expect 0 "Clients of other hosts must enroll again" "${without_privileges[@]}" "$BLIXARD" recover \
	--from "$dir/rot" --data-dir "$dir/new" --name new --member "new=${at[a]}" --i-understand
chmod -R u+w "$dir/rot"
[ "$before" = "$(find "$dir/rot" -type f -exec cksum {} + | sort)" ] || fail "the source has changed"
has_all

echo "-- the advice of the plan works"
expect 0 "The zones of former members stay, for new members of the same names: a." recover
run new
ready new
rm "$dir/alice.cred"
expect 0 "" on new client rm alice
enroll new &>/dev/null
expect 0 "s30." "$BLIXARD" --credentials "$dir/alice.cred" --timeout 20s kv get /s/early30
expect 0 "" on new kv rm /:zones/a
