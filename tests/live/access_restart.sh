#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A removed client or rule stays removed when its member restarts without a quorum, although the
# removal is the last write.
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/lib.sh"

names=(a b c)
run_all_but() { # NAME
	for name in "${names[@]}"; do [ "$name" = "$1" ] || member "$name"; done
	for name in "${names[@]}"; do ready "$name"; done
}
restart_alone() { # NAME
	kill -9 "${pid_of[@]}"
	wait "${pid_of[@]}" 2>/dev/null || true
	member "$1"
	until_true 20 on "$1" kv get /app/x
}
reads() { # CLIENT MEMBER
	"$BLIXARD" --credentials "$dir/$1.cred" --socket "tls://${at[$2]}" --timeout 20s kv get /app/x
}
find_leader() { leader=$(status a leader) && [ "$leader" != null ]; }
# Waits until the leader has committed the command and an entry after it, and has both on its own
# disk. The followers alone are a majority.
last_write() { # COMMAND...
	local before
	for name in "${names[@]}"; do expect 0 "" on "$name" kv put /app/x secret; done
	until_true 20 find_leader
	before=$(status "$leader" commit_index)
	expect 0 "" on "$leader" "$@"
	until_true 20 status_above "$leader" commit_index $((before + 1))
	until_true 20 status_above "$leader" "members[] | select(.name == \"$leader\").match_index" \
		$((before + 1))
}

found "${names[@]}"
run_all_but none
settled a
for client in alice bob carol dave; do
	token=$(on a token create --name "$client" --role client 2>/dev/null)
	expect 0 "" "$BLIXARD" client enroll --token "$token" --credentials "$dir/$client.cred"
	expect 0 "" on a acl set "$client" "client:$client" '/app/**' read
done
expect 0 "" on a config set acl.enabled 1

echo "-- a removed client is refused, and the others still read"
last_write client rm alice
restart_alone "$leader"
reads alice "$leader" && fail "the removed client reads again"
expect 0 secret reads dave "$leader"

echo "-- so is the client of a removed rule"
run_all_but "$leader"
last_write acl rm bob
restart_alone "$leader"
expect 7 "no right" reads bob "$leader"
expect 0 secret reads dave "$leader"

echo "-- also if the members die at once"
run_all_but "$leader"
expect 0 "" on b acl rm carol
restart_alone b
reads carol b && fail "the client of the removed rule reads again"
run_all_but b
expect 0 secret reads dave b
echo "access_restart: ok"
