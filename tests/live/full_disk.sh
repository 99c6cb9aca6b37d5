#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Three members on small disks of their own: what they write does not fill them; a disk that another
# program fills to the last byte stops puts, and neither reads, nor deletes, nor the process; and
# what the messages advise works: once there is room all goes on by itself.
if [ "$(id -u)" -ne 0 ] || ! unshare -m true 2>/dev/null; then
	echo "skipped: disks of a size need root and mount"
	exit 77
fi
if [ -z "${FULL_DISK_NS:-}" ]; then
	FULL_DISK_NS=1 exec unshare -m "$0" "$@"
fi
. "$(dirname "$0")/lib.sh"

SIZE=${SIZE:-24m}
names=(a b c)

run() { # NAME
	member "$1" ${BLX_HAS_HTTP:+--http "unix:$dir/$1.http"}
}

fill() { # NAME: to the last byte
	local _

	dd if=/dev/zero of="$dir/small-$1/other" bs=64k status=none 2>/dev/null || true
	for _ in $(seq 20); do # the member may remove an old file meanwhile
		dd if=/dev/zero of="$dir/small-$1/other" bs=1k oflag=append conv=notrunc \
			status=none 2>/dev/null || true
		[ "$(stat -f -c %a "$dir/small-$1")" -ne 0 ] || return 0
	done
	fail "$1 has room left"
}

empty() { # NAME
	rm -f "$dir/small-$1/other"
}

alive() {
	local name
	for name in "${names[@]}"; do
		kill -0 "${pid_of[$name]}" 2>/dev/null || fail "$name has ended"
	done
}

# One that leads; on full disks it may have made way for another a moment ago.
leader() {
	local name tries
	for tries in $(seq 100); do
		for name in "${names[@]}"; do
			if [ "$(status "$name" state 2>/dev/null)" = leader ]; then
				echo "$name"
				return 0
			fi
		done
		sleep 0.1 # between two looks
	done
	fail "no member leads after $tries tries"
}

for name in "${names[@]}"; do
	mkdir "$dir/small-$name"
	mount -t tmpfs -o size="$SIZE" tmpfs "$dir/small-$name"
	mkdir -m 700 "$dir/small-$name/data"
	ln -s "small-$name/data" "$dir/$name"
done
found "${names[@]}"
for name in "${names[@]}"; do
	run "$name"
done
for name in "${names[@]}"; do
	ready "$name"
done

echo "-- small writes: the log stays within what it may take"
for i in $(seq 24); do
	writers=()
	for key in 1 2 3 4; do
		seq -f "kv put /k/%g $i" "$key" 4 100 | on a shell >/dev/null &
		writers+=($!)
	done
	for writer in "${writers[@]}"; do wait "$writer" || fail "a put on a disk with room"; done
done
for name in "${names[@]}"; do
	log=$(status "$name" disk.log_bytes)
	limit=$(status "$name" disk.log_limit_bytes)
	[ "$(status "$name" disk.state)" = ok ] || fail "the disk of $name is not ok"
	[ "$log" -le "$limit" ] || fail "$name has $log bytes of log, and may have $limit"
	echo "ok: $name has $log bytes of log of $limit, $(du -sk "$dir/small-$name" | cut -f1) KiB in all"
done

echo "-- the leader's disk is full: puts go on, whoever leads then"
first=$(leader)
fill "$first"
head -c 100000 /dev/urandom >"$dir/value"
for i in $(seq 60); do
	on a kv put "/spread/$((i % 5))" - <"$dir/value" >/dev/null || fail "put $i with one full disk"
done
alive
echo "ok: $(leader) leads, $first led, whose disk is $(status "$first" disk.state)"
empty "$first"

echo "-- all disks are full"
for name in "${names[@]}"; do
	fill "$name"
done
count=0
late=0
while [ $count -lt 400 ]; do
	if on b --timeout 4s kv put "/full/$count" - <"$dir/value" >/dev/null 2>"$dir/why"; then
		count=$((count + 1))
	elif grep -q disk "$dir/why" || status_is b disk.state full || [ $((late += 1)) -eq 3 ]; then
		break
	fi # or it has waited for snapshots to free a segment, and no log is full yet
done
cat "$dir/why"
[ $count -lt 400 ] || fail "full disks took $count values"
grep -q "disk" "$dir/why" || fail "the reason is not told"
grep -q "not applied\|may have been applied" "$dir/why" ||
	fail "whether it was applied is not told"
alive
for name in "${names[@]}"; do
	expect 0 24 on "$name" kv get /k/7
done
expect 0 24 on "$(leader)" kv get /k/7 --consistent
expect 0 "" on "$(leader)" kv rm /k/9
warns() { ! status_is "$1" disk.state ok && grep "gets full" "$dir/$1.log"; }
for name in "${names[@]}"; do # it looks once a second
	until_true 10 warns "$name"
done
diagnosed "Free space on the disk" on a
probe() { curl -q -sS -m 20 --unix-socket "$dir/$1.http" "http://localhost/$2"; } # NAME PATH
for name in "${names[@]}"; do # a restart would not help
	[ -z "${BLX_HAS_HTTP:-}" ] || expect 0 ok probe "$name" livez
done

echo "-- killed, and started on the full disks"
for name in "${names[@]}"; do
	kill -9 "${pid_of[$name]}"
	wait "${pid_of[$name]}" 2>/dev/null || true
done
for name in "${names[@]}"; do
	run "$name"
done
first=$(leader)
echo "ok: $first leads"
for name in "${names[@]}"; do # one that cannot catch up answers with what it has
	until_true 20 on "$name" cluster status
	expect 0 "" on "$name" kv get /k/7
done
expect 0 24 on "$(leader)" kv get /k/7 --consistent

echo "-- free some space, it goes on by itself"
for name in "${names[@]}"; do
	empty "$name"
done
until_true 20 on a --timeout 2s kv put /after room
until_true 20 on c kv get --consistent /after
alive
for i in $(seq 0 $((count - 1))); do
	on c kv get "/full/$i" --consistent | cmp -s - "$dir/value" ||
		fail "/full/$i of $count was acknowledged and is lost"
done
are_equal() { [ "$(for n in "${names[@]}"; do status "$n" hash; done | sort -u | wc -l)" -eq 1 ]; }
until_true 20 are_equal
echo "ok: $count writes were acknowledged on full disks, and all are there"

echo "-- one alone, whose log fills its disk: it starts and answers reads, also without a block for its term"
for name in "${names[@]}"; do
	kill -9 "${pid_of[$name]}"
	wait "${pid_of[$name]}" 2>/dev/null || true
done
mkdir "$dir/small-solo"
mount -t tmpfs -o size="$SIZE" tmpfs "$dir/small-solo"
"$BLIXARD" cluster init --data-dir "$dir/small-solo/data" --name solo \
	--member "solo=127.0.0.1:$(port)" >/dev/null
ln -s small-solo/data "$dir/solo"
run solo
ready solo
on solo kv put /k 24 >/dev/null
fill solo
for _ in $(seq 60); do # segments that a snapshot has freed may take the same key for ever
	on solo --timeout 4s kv put /full - <"$dir/value" >/dev/null 2>"$dir/why" || break
done
starts=0 term=0 former=
until [ "$term" = "$former" ]; do # a term that had no block is taken again
	[ $((++starts)) -le 400 ] || fail "the log does not fill"
	kill -9 "${pid_of[solo]}"
	wait "${pid_of[solo]}" 2>/dev/null || true
	fill solo
	run solo
	until on solo --timeout 2s kv get /k >"$dir/got" 2>/dev/null; do
		kill -0 "${pid_of[solo]}" 2>/dev/null || fail "start $starts is refused"
		sleep 0.02 # between two looks
	done
	[ "$(<"$dir/got")" = 24 ] || fail "start $starts reads $(<"$dir/got")"
	former=$term term=$(status solo term)
done
[ $starts -ge 10 ] || fail "the log has blocks for $starts starts"
! grep -q "solo lets another lead" "$dir/solo.log" || fail "there is no other"
kill "${pid_of[solo]}"
wait "${pid_of[solo]}" || fail "it does not stop cleanly"
python3 -uc 'import socket, sys
manager = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
manager.bind(sys.argv[1])
while True:
    print(manager.recv(4096).decode())' "$dir/notify" >"$dir/notified" &
pids+=($!)
until_true 10 test -S "$dir/notify"
NOTIFY_SOCKET=$dir/notify run solo
until_true 20 grep "STATUS=waiting for its disk: .* is full" "$dir/notified"
! grep -q READY=1 "$dir/notified" || fail "it tells systemd that it is ready"
expect 6 "disk is full" on solo --timeout 1s kv get /k --consistent
! on solo kv put /refused 1 2>"$dir/why" || fail "it acknowledges a put"
grep -q "free some space" "$dir/why" || fail "it does not tell what to do: $(<"$dir/why")"
empty solo
until_true 20 grep READY=1 "$dir/notified"
ready solo
until_true 10 on solo --timeout 2s kv put /k 25 # a member that runs notices the space within a second
expect 0 25 on solo kv get /k --consistent
echo "ok: $starts starts on a full disk"
