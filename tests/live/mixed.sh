#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Members of two builds form one cluster, which changes over to this build member by member, under
# load. What the clients were told meanwhile is linearizable. The cluster version rises only after
# the last member.
#
# The other build is the release that the argument names. Or BLIXARD_OTHER is its command, such as
# that of a build with another libraft. The leader of the mixed cluster is killed KILLS times (3):
#   BLIXARD=build/cli/blixard BLIXARD_BENCH=build/bench/blixard-bench tests/live/mixed.sh 3565d22b
. "$(dirname "$0")/lib.sh"

: "${BLIXARD_BENCH:?the path of blixard-bench}"
# Meson points it at this build's library, which the other command would load instead of its own.
unset LD_LIBRARY_PATH
other=${BLIXARD_OTHER:-$("$(dirname "$0")/../releases/build.sh" "${1:?the commit of a release}")}
library_of() { ldd "$1" | sed -n "s/.*$2.* => \(.*\) (.*/\1/p" | head -n 1; } # COMMAND LIBRARY
! cmp "$(library_of "$BLIXARD" libblixard)" "$(library_of "$other" libblixard)" >/dev/null ||
	fail "$BLIXARD and $other are the same build"

names=(a b c)
BLIXARD=$other found "${names[@]}"
sockets=()
for name in "${names[@]}"; do
	sockets+=(--socket "$dir/$name.sock")
done
declare -A build_of
run() { # NAME COMMAND: the member of this build or the other
	BLIXARD=$2 member "$1" --election-timeout-ms 500 --snapshot-entries 500
	build_of[$1]=$2
}
works() { # NAME: until this mixture has applied writes of the load
	ready "$1"
	until_true 30 status_above "$1" revision $(($(status "$1" revision) + 50))
}
change() { # NAME COMMAND
	echo "-- $1 with $2 and $(library_of "$2" libraft)"
	stop "$1"
	run "$@"
	works "$1"
}
version() { on a --timeout 20s kv get --consistent /:config/version; }
version_is() { [ "$(version)" = "$1" ]; }
version_stays() { version_is "$old" || fail "the cluster is at version $(version) $*"; }

for name in "${names[@]}"; do run "$name" "$other"; done
for name in "${names[@]}"; do ready "$name"; done
settled a
old=$(version)

"$BLIXARD_BENCH" --record "$dir/history" "${sockets[@]}" --clients 4 --seconds 600 2>"$dir/bench.log" &
bench=$!
pids+=("$bench")
works a
change a "$BLIXARD"
change b "$BLIXARD"
new=$(status a 'members[0].format')
version_stays "with two new members"
change a "$other" # the way back is open
change c "$BLIXARD"
version_stays "with two other new members"

echo "-- a crash of each leader of a mixed cluster"
has_leader() { leader=$(status a leader) && [ -n "${pid_of[$leader]:-}" ]; }
for _ in $(seq "${KILLS:-3}"); do
	until_true 20 has_leader
	kill -9 "${pid_of[$leader]}"
	wait "${pid_of[$leader]}" 2>/dev/null || true
	echo "killed $leader, which led"
	run "$leader" "${build_of[$leader]}"
	works "$leader"
done

echo "-- a member of the other build joins, while one of this build leads"
status_is b state leader || until_true 30 on a cluster transfer b
until_true 30 status_above b snapshot_index 0
token=$(invite a d)
BLIXARD=$other join "$token" d
run d "$other"
names+=(d)
works d
change a "$BLIXARD"
version_stays "with an old learner"

echo "-- the last member is away, and then new"
stop d
works b
version_stays "without the last member"
run d "$BLIXARD"
until_true 30 version_is "$new"
works d
echo "the cluster version was $old, and is $new"
kill "$bench"
wait "$bench" || fail "the recorder ended with $?"
cat "$dir/bench.log"

if [ "$new" -gt "$old" ]; then
	echo "-- the way back is closed, and trying it harms nothing"
	stop c
	expect 1 "supports version $old only: upgrade it" timeout 30 \
		"$other" node run --data-dir "$dir/c" --socket none --election-timeout-ms 500
	run c "$BLIXARD"
	ready c
fi

echo "-- all have the same"
on a --timeout 20s kv put /last 1 >/dev/null
for name in "${names[@]}"; do
	[ "$(on "$name" --timeout 20s kv get --consistent /last)" = 1 ] || fail "$name lacks the last write"
	cmp <(on "$name" kv ls / -r --values) <(on a kv ls / -r --values) || fail "$name differs from a"
	until_true 20 same_status "$name" a hash
done
python3 "$(dirname "$0")/linear.py" "$dir/history" || fail "the history is not linearizable"
echo "mixed: ok"
