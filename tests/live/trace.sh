#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The steps of a write, by "debug trace" and in the log.
. "$(dirname "$0")/lib.sh"

found a b c
for name in a b c; do member $name --log-level debug --election-timeout-ms 3000; done
for name in a b c; do settled $name; ready $name; done
leader=$(status a leader)
mapfile -t others < <(printf '%s\n' a b c | grep -vx "$leader")
has() { jq -e "$1" <<<"$printed" >/dev/null || fail "not $1 in: $printed"; }

echo "-- a write at a follower takes five steps, and all members apply it"
# The command waits a second for followers, and then names those that are missing. A disk may be slower.
trace_in_time() {
	local began_us=${EPOCHREALTIME/[.,]/}
	printed=$(on "${others[0]}" debug trace put /x 1 -o json 2>&1) || return 0 # checked below
	[[ $printed == *'"missing":{}'* ]] || ((${EPOCHREALTIME/[.,]/} - began_us < 1000000))
}
until_true 20 trace_in_time
prints debug-trace echo "$printed"
has '[.steps[].step] as $all | [$all | index("receive", "append", "replicate", "commit", "apply")]
	| . == sort and all(. != null)'
has "all(.steps[] | select(.step != \"apply\"); .member == \"$leader\")"
has '[.steps[] | select(.step == "apply") | .member] | sort == ["a", "b", "c"]'
has ".steps[0].text | endswith(\"forwarded by ${others[0]}\")"
has '.steps[0].after_us == 0 and .steps[-1].after_us > 0 and .missing == {}'
has '[.steps[].text] | .[:index("a majority has the entry: it is committed")]
	| map(select(endswith("disk"))) | length >= 2'
expect 0 "$(jq -r .request <<<"$printed")" on "$leader" why /x -o json

echo "-- without a value, it keeps the present one"
on "$leader" debug trace put /x
expect 0 1 on a kv get /x --consistent
expect 2 'only "put"' on a debug trace get /x

echo "-- at the level debug, the log has the steps of each write; the black box has not"
on "${others[0]}" kv put /y 1
id=$(on "$leader" why /y -o json | grep -o '[0-9a-f]\{16\}-1')
for text in "the leader receives" appends sends "a majority has" applies; do
	until_true 10 grep "write $id: $text" "$dir/$leader.log"
done
until_true 10 grep "write $id: applies" "$dir/${others[1]}.log"
[[ $(on a debug timeline) != *"$id"* ]] || fail "the black box has a write that was not traced"

echo "-- the right to write is not enough"
on a config set acl.enabled 1 >/dev/null
on a acl set all client:eve '/x' write >/dev/null
"$BLIXARD" client enroll --token "$(invite a eve client)" --credentials "$dir/eve.cred" \
	--timeout 30s >/dev/null
until_true 10 "$BLIXARD" --credentials "$dir/eve.cred" kv put /x 2
expect 7 "a trace needs the right admin" "$BLIXARD" --credentials "$dir/eve.cred" debug trace put /x 3

echo "-- a write that gets stuck shows where, and its error has the id"
for name in "${others[@]}"; do freeze "${pid_of[$name]}"; done
printed=$(on "$leader" --timeout 2s debug trace put /x 4 2>&1) && fail "it was committed"
echo "$printed"
id=$(sed -n 's/^request //p' <<<"$printed")
[[ $printed == *"sends the entry"* && $printed == *"(request $id)"* ]] || fail "no steps, or no id"
[[ $printed != *"a majority has"* ]] || fail "it shows a commit"
