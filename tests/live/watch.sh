#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Watchers of every member while the leader is killed, members restart and changes are forgotten.
# All that is written is below /w, one path a transaction: a watcher that sees every change once
# and in order sees the revisions 1, 2, 3 and so on, and nothing else.
. "$(dirname "$0")/lib.sh"

names=(a b c)
found "${names[@]}"
run() { member "$1" --snapshot-entries 100 --segment-bytes 262144; }
for name in "${names[@]}"; do
	run "$name"
done
for name in "${names[@]}"; do ready "$name"; done

declare -A watcher_of
watch() { # NAME ARGUMENT...
	local name=$1
	shift
	"$BLIXARD" --socket "$dir/$name.sock" watch '/w/**' "$@" >"$dir/$name.seen" 2>"$dir/$name.err" &
	watcher_of[$name]=$!
	pids+=($!)
}
# The revisions in a watcher's lines are FROM, FROM + 1 and so on up to TO.
in_order() { # FILE FROM TO
	awk -v want="$2" -v to="$3" '$2 == "compacted" { next }
		$1 != want { print FILENAME ": " $1 " instead of " want; bad = 1; exit 1 }
		{ want++ }
		END { if (!bad && to != "" && want != to + 1) { print FILENAME ": ends before " want; exit 1 } }' "$1" ||
		fail "not every change once and in order"
}
# Until the watcher of a member has all that the member's newest snapshot has, and the next snapshot is
# some way off: what a member has done before the snapshot that it starts from, it cannot tell any more.
until_safe_to_end() { # NAME
	local _ revision behind
	for _ in $(seq 400); do
		read -r revision behind < <(on "$1" cluster status -o json |
			jq -r '"\(.revision) \(.applied_index - .snapshot_index)"')
		[ "$behind" -lt 60 ] && [ "$(seen "$1")" -ge "$revision" ] && return
	done
	fail "the watcher of $1 does not follow: it is at $(seen "$1"), $1 at $revision"
}
# Writes, and prints the revision: the member that was asked may learn of it later.
put() { # NAME PATH VALUE
	on "$1" --timeout 20s kv put "$2" "$3" -o json | jq -e .revision || fail "put $2"
}
seen() { # NAME
	tail -n 1 "$dir/$1.seen" | cut -d' ' -f1 | grep . || echo 0
}
has_seen() { [ "$(seen "$1")" = "$2" ]; }
until_seen() { # NAME REVISION
	soon 30 has_seen "$@" ||
		fail "the watcher of $1 is at \"$(tail -n 1 "$dir/$1.seen")\", not at $2: $(cat "$dir/$1.err")"
}

echo "-- watchers of all members, writers through all of them, members that die and come back"
for name in "${names[@]}"; do watch "$name" --from 1 --prev; done
settled a
first=$(put a /w/first all)
for name in "${names[@]}"; do until_seen "$name" "$first"; done
write() { # MEMBER: until it is enough; goes on where one is refused, for the member may be away.
	local i=0
	until [ -e "$dir/enough" ] || [ ! -d "$dir" ]; do
		i=$((i + 1))
		if [ $((i % 10)) -eq 0 ]; then
			on "$1" --timeout 2s kv rm "/w/$1/$(((i - 5) % 40))" >/dev/null 2>&1 || sleep 0.05 # it is away
		else
			on "$1" --timeout 2s kv put "/w/$1/$((i % 40))" "$1-$i" >/dev/null 2>&1 || sleep 0.05 # it is away
		fi
	done
}
writers=()
for name in "${names[@]}"; do
	write "$name" &
	writers+=($!)
	pids+=($!)
done
find_leader() { leader=$(status a leader) && [ "$leader" != null ]; }
has_seen_more() { [ "$(seen "$1")" -gt "$2" ]; }
until_true 60 has_seen_more a $((first + 50))
for round in 1 2; do
	until_true 20 find_leader
	until_safe_to_end "$leader"
	echo "kill -9 of the leader $leader"
	kill -9 "${pid_of[$leader]}"
	wait "${pid_of[$leader]}" 2>/dev/null || true
	sleep 1 # the writers go on without it for so long
	run "$leader"
	ready "$leader"
	for name in "${names[@]}"; do
		if [ "$name" != "$leader" ] && [ "$round" -eq 1 ]; then
			until_safe_to_end "$name"
			echo "restart of $name"
			kill "${pid_of[$name]}"
			wait "${pid_of[$name]}" || fail "$name did not stop well"
			run "$name"
			ready "$name"
			break
		fi
	done
done
touch "$dir/enough"
wait "${writers[@]}"
for name in "${names[@]}"; do until_true 20 on "$name" kv get --consistent /w/first; done
last=$(put b /w/last all)
for name in "${names[@]}"; do
	until_seen "$name" "$last"
	in_order "$dir/$name.seen" "$first" "$last"
	cmp "$dir/a.seen" "$dir/$name.seen" || fail "the watchers of a and $name saw different things"
done
echo "each of $((last - first + 1)) changes once and in order, on three members"

echo "-- who follows the changes has what is there"
awk '$2 == "put" { value[$3] = $4 } $2 == "delete" { delete value[$3] }
	END { for (path in value) print path, value[path] }' "$dir/a.seen" | sort >"$dir/followed"
on a kv ls /w --tree --values --consistent -o json | jq -r '.entries[] | "/w/" + .name + " " + .value' |
	sort >"$dir/there"
[ -s "$dir/there" ] || fail "nothing is there"
cmp "$dir/followed" "$dir/there" || fail "what was followed is not what is there"

echo "-- a reader that stands still is told what it missed, and holds nobody up"
kill -STOP "${watcher_of[b]}"
head -c 500000 /dev/zero | tr '\0' v >"$dir/large"
for i in $(seq 45); do last=$(put a "/w/large/$i" - <"$dir/large"); done
until_seen c "$last"
in_order "$dir/c.seen" "$first" "$last"
on b --timeout 20s kv get --min-revision "$last" /w/first >/dev/null
kill -CONT "${watcher_of[b]}"
code=0
wait "${watcher_of[b]}" || code=$?
[ "$code" -eq 1 ] || fail "the reader that stood still ended with $code"
[ "$(tail -n 1 "$dir/b.seen" | cut -d' ' -f2)" = compacted ] || fail "it was not told"
in_order "$dir/b.seen" "$first" ""
grep -q "no longer kept" "$dir/b.err" || fail "no word of it: $(cat "$dir/b.err")"

echo "-- it begins again with what is there"
from=$(on b kv ls /w --consistent -o json | jq .revision)
[ "$from" -ge "$(tail -n 1 "$dir/b.seen" | cut -d' ' -f1)" ] || fail "what is there is older than told"
watch b --from $((from + 1)) --count 2
on c kv put /w/again 1 >/dev/null
on a kv rm /w/again >/dev/null
wait "${watcher_of[b]}" || fail "the watcher ended with $?"
[ "$(cat "$dir/b.seen")" = "$((from + 1)) put /w/again 1
$((from + 2)) delete /w/again" ] || fail "it saw: $(cat "$dir/b.seen")"

echo "-- what a snapshot replaced is not made up"
expect 1 "compacted" on b watch '/w/**' --from 1

echo "-- a watch that waited while changes were discarded goes on after a lost connection"
relay() { # Passes connections at its socket on to those of c, until it is killed.
	rm -f "$dir/relay.sock"
	python3 -c '
import os, socket, sys, threading
passed = open(sys.argv[1] + ".passed", "a", buffering=1)
def pump(source, to):
    while data := source.recv(65536):
        to.sendall(data)
        print(data.hex(), file=passed)
    to.shutdown(socket.SHUT_WR)
listener = socket.socket(socket.AF_UNIX)
listener.bind(sys.argv[1] + ".new")
listener.listen()
os.rename(sys.argv[1] + ".new", sys.argv[1])
while True:
    guest, _ = listener.accept()
    member = socket.socket(socket.AF_UNIX)
    member.connect(sys.argv[2])
    for ends in (guest, member), (member, guest):
        threading.Thread(target=pump, args=ends, daemon=True).start()
' "$dir/relay.sock" "$dir/c.sock" &
	relay=$!
	pids+=("$relay")
	until_true 10 [ -S "$dir/relay.sock" ]
}
relay
"$BLIXARD" --socket "$dir/relay.sock" watch /idle --count 1 >"$dir/idle.seen" 2>"$dir/idle.err" &
idle=$!
pids+=("$idle")
has_passed() { grep "$1" "$dir/relay.sock.passed"; } # HEX
until_true 20 has_passed "$(printf idle | od -An -tx1 | tr -d ' ')"
for i in $(seq 45); do last=$(put a "/w/large/$i" - <"$dir/large"); done
# The member says every 5 seconds which revision the watch has seen, in 8 bytes with the lowest first.
until_true 30 has_passed "$(printf '%02x%02x%02x0000000000' $((last & 255)) $((last >> 8 & 255)) $((last >> 16)))"
{ kill -9 "$relay" && wait "$relay"; } 2>/dev/null || true
relay
put a /idle 1 >/dev/null
wait "$idle" || fail "the watch ended with $?: $(cat "$dir/idle.seen" "$dir/idle.err")"
grep -q "put /idle 1" "$dir/idle.seen" || fail "it saw: $(cat "$dir/idle.seen")"

echo "-- a program for each change"
# shellcheck disable=SC2016
"$BLIXARD" --socket "$dir/a.sock" watch '/w/x/*' --count 3 --exec -- sh -c 'printf "%s %s %s\n" "$BLX_EVENT" "$BLX_PATH" "$(cat)"' >"$dir/ran" &
runner=$!
pids+=("$runner")
for i in $(seq 100); do # until the watch stands
	[ -s "$dir/ran" ] && break
	on a kv put /w/x/1 "one value" >/dev/null
	sleep 0.05 # between two looks
done
on a kv put /w/x/2 "" >/dev/null
on a kv rm /w/x/2 >/dev/null
on a kv put /w/x/3 "" >/dev/null
wait "$runner" || fail "the program ended with $?"
[ "$(head -n 1 "$dir/ran")" = "put /w/x/1 one value" ] || fail "it ran for: $(cat "$dir/ran")"
[ "$(wc -l <"$dir/ran")" -eq 3 ] || fail "it did not run three times"
first=$(put a /w/x/3 "")
last=$(put a /w/x/4 4)
expect 1 "resume with --from $last" on a watch '/w/x/*' --from "$first" --exec -- sh -c \
	'[ "$BLX_PATH" != /w/x/4 ]'
expect 1 "run /none/such" on a watch '/w/x/*' --from "$first" --exec /none/such

echo "-- a process that the command leaves behind goes on, unless the command runs under a lock"
# shellcheck disable=SC2016
leave=(sh -c 'echo "$BLX_PATH $(cat)"; sleep 60 >/dev/null 2>&1 & echo $! >"$0/left"' "$dir") # until it is killed
expect 0 "/w/x/4 4" on a watch /w/x/4 --from "$last" --count 1 --exec -- "${leave[@]}"
until_true 10 grep -q sleeping "/proc/$(<"$dir/left")/status"
kill "$(<"$dir/left")"
expect 0 "/w/x/4 4" on a watch /w/x/4 --from "$last" --count 1 --exec -- \
	"$BLIXARD" --socket "$dir/a.sock" lock handler -- "${leave[@]}"
[ ! -e "/proc/$(<"$dir/left")" ] || fail "a process has outlived the lock"
echo "every change once and in order, or told"
