#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Join, promote, transfer, demote, leave and remove, with a member that is fed by a snapshot, and
# one that lost its disk and is not let back under its old identity.
. "$(dirname "$0")/lib.sh"

names=(a b c)
found "${names[@]}"
run() { member "$@" --snapshot-entries 200 --log-bytes 200000 --segment-bytes 262144; }
run a
run b --exit-when-removed
run c
for name in "${names[@]}"; do ready "$name"; done

echo "-- a command finds what the one before it wrote through the same member"
for i in $(seq 20); do
	for name in "${names[@]}"; do
		on "$name" kv put "/own/$name" "$i" >/dev/null
		[ "$(on "$name" kv get "/own/$name")" = "$i" ] || fail "$name does not have write $i"
	done
done

invite_loud() { on "$1" --timeout 20s token create --name "$2"; }
is_voter() { status_is "$1" role voter; }
# A change is committed by a majority, which need not include the member that is asked next.
a_lists() { until_true 20 status_is a 'members | map(.name) | sort | join(" ")' "$1"; }
remove() { # NAME REST
	expect 0 "done" on b --timeout 20s cluster remove "$1"
	a_lists "$2"
}

echo "-- enough writes for snapshots to be taken and the log to be cut"
padding=$(printf 'x%.0s' {1..100})
for round in {1..400}; do echo "put /fill/$round value-of-$round-$padding"; done >"$dir/txn"
for _ in $(seq 8); do
	on a kv txn "$dir/txn" >/dev/null
	for i in {1..30}; do echo "kv put /more/$i $i"; done | on b shell >/dev/null
done
until_true 10 status_above a snapshot_index 0

echo "-- a learner joins, is fed by a snapshot, and becomes a voter"
expect 0 "" join "$(invite a d)" d
a_lists "a b c d"
expect 5 "d is a member already" invite_loud a d
run d
ready d
until_true 20 same_status d a revision
until_true 20 same_status d a hash
[ "$(status d role)" = learner ] || fail "d is a $(status d role)"
[ "$(on d kv get /fill/7 | head -c 10)" = value-of-7 ] || fail "the learner does not serve reads"
expect 0 "done" on b --timeout 20s cluster promote d
until_true 20 is_voter d

echo "-- a join that is cut off goes on with the same command, whatever was lost of it"
for delay in 0 0.001 0.003 0.01 0.03 0.1 0.2 0.4; do
	own=127.0.0.1:$(port)
	token=$(invite a e)
	"$BLIXARD" cluster join --data-dir "$dir/e" --token "$token" --address "$own" >/dev/null 2>&1 &
	sleep $delay # the instant at which it is cut off
	kill -9 $! 2>/dev/null || true
	wait $! 2>/dev/null || true
	expect 0 "" join "$token" e "$own"
	remove e "a b c d"
	rm -rf "$dir/e"
done
token=$(invite a e)
expect 0 "" join "$token" e "$own"
expect 7 "this token is not valid" join "$token" other "$own" # it has another key
run e
ready e
remove e "a b c d"

echo "-- no plain text leaves the loopback unless that is asked for"
"$BLIXARD" cluster init --insecure-transport --bundle "$dir" "g=127.0.0.1:$(port)" h=192.0.2.1:7400 i=127.0.0.1:1 >/dev/null
"$BLIXARD" cluster init --data-dir "$dir/g" --from "$dir/g.bundle" >/dev/null
run g --log-level debug
until_true 10 grep "connect to 192.0.2.1:7400: not a loopback address" "$dir/g.log"
kill "${pid_of[g]}"
wait "${pid_of[g]}" 2>/dev/null || true

echo "-- a damaged snapshot: what the message says is done"
kill "${pid_of[d]}"
wait "${pid_of[d]}" 2>/dev/null || true
newest=$(find "$dir/d/snapshots" -name 'snapshot-*.db' | sort | tail -n 1)
cp "$newest" "$dir/copy.db"
printf 'XXXXXXXX' | dd of="$newest" bs=1 seek=5000 conv=notrunc status=none
expect 1 "is damaged; if the others have a majority, remove this member and join again" \
	timeout 20 "$BLIXARD" node run --data-dir "$dir/d" --socket "$dir/d.sock"
cp "$dir/copy.db" "$newest"
run d
ready d
kill "${pid_of[d]}"
wait "${pid_of[d]}" 2>/dev/null || true
newest=$(find "$dir/d/snapshots" -name 'snapshot-*.db' | sort | tail -n 1)
rm "$newest"
expect 1 "is missing; if the others have a majority, remove this member and join again" \
	timeout 20 "$BLIXARD" node run --data-dir "$dir/d" --socket "$dir/d.sock"
remove d "a b c"
rm -rf "$dir/d"
expect 0 "" join "$(invite a d voter)" d
run d
ready d
until_true 20 is_voter d

echo "-- leadership goes where it is sent"
expect 0 "done" on c --timeout 10s cluster transfer d
[ "$(status d state)" = leader ] || fail "d does not lead"
expect 0 "revision" on a kv put /after transfer

echo "-- a voter becomes a learner, the leader leaves, one is removed"
expect 0 "done" on a --timeout 10s cluster demote b
until_true 10 status_is b role learner # b hears of it with the next message of the leader
expect 0 "" on d --timeout 20s cluster leave
a_lists "a b c"
expect 0 "revision" on a kv put /after leave
until_true 10 status_is d state removed
[ "$(status d role)" = removed ] || fail "its role: $(status d role)"
[ "$(status d leader)" = null ] || fail "its leader: $(status d leader)"
expect 1 "d was removed from the cluster" on d kv put /after removal
expect 1 "d was removed from the cluster" on d kv get --consistent /after
expect 1 "d was removed from the cluster" on d health
expect 0 "value-of-7" on d kv get /fill/7
d_is_outdated() { [[ $(on d svc ls 2>&1) == *"no leader, as of"* ]]; }
until_true 20 d_is_outdated
expect 0 "done" on a --timeout 10s cluster remove b
wait "${pid_of[b]}" || fail "b was to end well when it was removed"
until_true 10 grep "uid:$(id -u) asked to remove the member b: done" "$dir/a.log"
grep -q "removed from the cluster" "$dir/b.log" || fail "b does not say why it ended"
expect 4 "nobody" on a cluster remove nobody
expect 5 "voter already" on a cluster promote c

echo "-- a member that lost its disk is not let back under its old identity"
stop c
mv "$dir/c" "$dir/c.lost"
mkdir -m 700 "$dir/c"
cp "$dir/c.lost/key.pem" "$dir/c"
founders=()
for name in "${names[@]}"; do
	founders+=("$name=${at[$name]}#$("$BLIXARD" node key --data-dir "$dir/$name")")
done
"$BLIXARD" cluster init --data-dir "$dir/c" --name c "${founders[@]}" >/dev/null
run c
until_true 10 grep -E "another data directory|lost its disk|instance" "$dir/a.log"
stop c
rm -rf "$dir/c"
mv "$dir/c.lost" "$dir/c"
run c
ready c
expect 0 "revision" on c --timeout 10s kv put /after return
until_true 10 same_status c a hash
echo "all changes went through"
