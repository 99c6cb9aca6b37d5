#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The black boxes explain an election, also after all members were killed.
. "$(dirname "$0")/lib.sh"

found a b c
for name in a b c; do member $name --log-level error; done
for name in a b c; do settled $name; done
has() { jq -e "$1" <<<"$printed" >/dev/null || fail "not $1 in: $printed"; }

echo "-- the right to call functions is not enough"
on a config set acl.enabled 1 >/dev/null
on a acl set all client:eve '/:calls/**' write >/dev/null
"$BLIXARD" client enroll --token "$(invite a eve client)" --credentials "$dir/eve.cred" \
	--timeout 30s >/dev/null
until_true 10 "$BLIXARD" --credentials "$dir/eve.cred" debug rpc b ping
expect 7 "admin" "$BLIXARD" --credentials "$dir/eve.cred" debug timeline

echo "-- the others tell how they replaced the leader"
find_leader() { old=$(status a leader) && status_is "$old" state leader; }
until_true 20 find_leader
kill -9 "${pid_of[$old]}"
mapfile -t others < <(printf '%s\n' a b c | grep -vx "$old")
asked=${others[0]}
until_true 30 on "$asked" svc define web
for name in "${others[@]}"; do until_true 10 grep -q "web is defined" "$dir/$name/blackbox"; done
new=$(status "$asked" leader) term=$(status "$asked" term)
voted="[.events[] | select(.event == \"vote\" and .term == $term and .peer == \"$new\")] | length == 2"
prints debug-timeline on "$asked" debug timeline -o json
has "$voted"
has ".missing | keys == [\"$old\"]"
has 'any(.events[]; .service == "web") and all(.events[]; .event != "refusal")'
expect 0 "the events of $old are missing" on "$asked" debug timeline
! grep -q "votes for" "$dir"/*.log || fail "the log ignores its level"

echo "-- so do their files"
for name in "${others[@]}"; do
	kill -9 "${pid_of[$name]}"
	wait "${pid_of[$name]}" || true
done
files() { "$BLIXARD" debug timeline --from "$dir/a,$dir/b,$dir/c" "$@"; }
prints debug-timeline files -o json
has "$voted"
has '.members == ["a", "b", "c"]'
has "any(.events[]; .member == \"$old\" and .event == \"leader\" and .peer == \"$old\")"
expect 0 "lost the connection to $old" files --since 10m
[ "$(files --since 1ms | wc -l)" -le 1 ] || fail "--since shows old events"
files -o svg | python3 -c 'import sys, xml.dom.minidom as x; x.parse(sys.stdin)'
expect 0 "class='vote'" files -o html
expect 4 "data directory" "$BLIXARD" debug timeline --from "$dir"

echo "-- a member alone still has its last run"
member "$asked"
until_true 20 on "$asked" debug timeline
prints debug-timeline on "$asked" debug timeline -o json
has '[.events[] | select(.event == "start")] | length == 2'
kill "$pid"
wait "$pid" || fail "the member did not stop well"
expect 0 "stopping: Terminated" files
