#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Three members of the shipped command under load: one is stopped in good order while its peers are
# connected, one is killed, both come back, all are stopped. It is short enough for a build with a
# sanitizer, which is what it is for: a report of one fails it.
. "$(dirname "$0")/lib.sh"

export ASAN_OPTIONS="${ASAN_OPTIONS:-detect_leaks=1:abort_on_error=1:handle_sigill=1:detect_stack_use_after_return=1}"
export UBSAN_OPTIONS="${UBSAN_OPTIONS:-print_stacktrace=1:halt_on_error=1}"

names=(a b c)
up() { # NAME
	member "$1" --election-timeout-ms 1000 --snapshot-entries 200
}

# What a member that was asked to stop says in the end: 0, and nothing of a sanitizer.
stopped() { # NAME
	local status=0
	kill -TERM "${pid_of[$1]}"
	wait "${pid_of[$1]}" || status=$?
	[ $status -eq 0 ] || fail "$1 ended with $status"
	echo "ok: $1 has stopped"
}

clean() {
	local name
	for name in "${names[@]}"; do
		if grep -E -A40 'Sanitizer|runtime error|precondition|invariant' "$dir/$name.log" >&2; then
			fail "$name: a report"
		fi
	done
}

load() { # NAME: until it is told to end; failures are as they come
	local i=0
	while [ -d "$dir" ] && [ ! -e "$dir/over" ]; do
		on "$1" --timeout 3s kv put "/load/$1/$((i % 50))" "$i" >/dev/null 2>&1 || true
		on "$1" --timeout 3s kv ls /load/ >/dev/null 2>&1 || true
		i=$((i + 1))
	done
}

put() { until_true 60 on "$1" kv put "$2" "$3"; } # until a majority takes it
find_leader() { leader=$(status a leader) && [ "$leader" != null ]; }

found "${names[@]}"
for name in "${names[@]}"; do up "$name"; done
for name in "${names[@]}"; do ready "$name"; done
loads=()
for name in "${names[@]}"; do
	load "$name" &
	loads+=($!)
	pids+=($!)
done
put a /x 1

echo "-- stopped in good order, with its peers connected"
until_true 20 find_leader
stopped "$leader"
up "$leader"
ready "$leader"

echo "-- killed"
kill -9 "${pid_of[b]}"
wait "${pid_of[b]}" 2>/dev/null || true
put a /x 2
: >"$dir/b/save-0000000000000001.db" # as one that was killed while a client saved a snapshot
up b
ready b
[ ! -e "$dir/b/save-0000000000000001.db" ] || fail "b keeps a file that was made for a client"
[ "$(on b --timeout 10s kv get /x --consistent)" = 2 ] || fail "b reads something else"

echo "-- all at once"
: >"$dir/over"
for load in "${loads[@]}"; do wait "$load"; done
for name in "${names[@]}"; do kill -TERM "${pid_of[$name]}"; done
for name in "${names[@]}"; do
	status=0
	wait "${pid_of[$name]}" || status=$?
	[ $status -eq 0 ] || fail "$name ended with $status"
done
clean
echo "all well"
