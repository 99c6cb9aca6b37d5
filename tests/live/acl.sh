#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Two members and a user who is not root: what access rules let that user do, on the leader and by
# way of the other member, and what becomes of a watch and a lock when a right is lost.
. "$(dirname "$0")/lib.sh"

[ "$(id -u)" = 0 ] || {
	echo "skipped: only root can become another user"
	exit 77
}
user=1234
chmod 755 "$dir" # the user must reach the sockets

found a b
# Of two voters, either causes an election if it is paused for most of this timeout.
for name in a b; do member "$name" --election-timeout-ms 2000 --log-level debug; done
for name in a b; do settled "$name"; done
chmod 666 "$dir/a.sock" "$dir/b.sock" # as membership in a group would do it

as_user() { # NAME COMMAND...
	local name=$1
	shift
	setpriv --reuid=$user --regid=$user --clear-groups "$BLIXARD" --socket "$dir/$name.sock" "$@"
}
# For the background: the pid is the command's own.
exec_as_user() { # NAME COMMAND...
	local name=$1
	shift
	exec setpriv --reuid=$user --regid=$user --clear-groups \
		"$BLIXARD" --socket "$dir/$name.sock" "$@"
}
# Root writes, and both members have it then.
set_on_both() { # COMMAND...
	local name
	expect 0 "" on a "$@"
	for name in a b; do on "$name" --timeout 20s cluster wait >/dev/null || fail "$name lags"; done
}
set_rule() { set_on_both acl set "$@"; }

sees() { # TEXT COMMAND...
	local out
	out=$("${@:2}") && [[ $out == *"$1"* ]] || fail "no $1: ${*:2}: $out"
}
sees_not() {
	local out
	out=$("${@:2}") && [[ $out != *"$1"* ]] || fail "it fails, or there is $1: ${*:2}"
}

echo "-- without rules the socket is for root"
expect 7 "user $user is not admitted" as_user a kv get /app/x
expect 0 "" on a kv put /app/x 1
expect 0 "" on a kv put /other 1

echo "-- what no rule allows is denied"
set_on_both config set acl.enabled 1
for name in a b; do
	expect 7 "uid:$user has no right to \"read\"" as_user "$name" kv get /app/x
	expect 7 "uid:$user has no right to \"write\"" as_user "$name" kv put /app/x 2
	expect 7 "admin" as_user "$name" cluster demote b
	expect 7 "" as_user "$name" snapshot save "$dir/stolen.db"
	expect 7 "uid:$user has no right to \"read\"" as_user "$name" sql "select 1"
done
expect 0 "1" on b kv get /app/x

echo "-- root of a user namespace is still that user"
in_namespace() { setpriv --reuid=$user --regid=$user --clear-groups unshare --map-root-user "$@"; }
if in_namespace true 2>/dev/null; then
	expect 7 "uid:$user has no right" in_namespace "$BLIXARD" --socket "$dir/a.sock" kv get /app/x
else
	echo "this host lets no user make one"
fi

echo "-- the log has no values, neither of writes nor of refusals"
expect 0 "" on b kv put /other hunter2
expect 0 "hunter2" on b kv get /other --consistent
expect 7 "" as_user b kv put /logged hunter2
until_true 10 grep -q /logged "$dir/b.log"
sees_not hunter2 cat "$dir/a.log" "$dir/b.log"

echo "-- rules allow it, on both members"
set_rule app "uid:$user" '/app/**' read,list,write,watch
expect 0 "allowed: by rule app" on a acl test "uid:$user" write /app/x
for name in a b; do
	expect 0 "1" as_user "$name" kv get /app/x
	expect 0 "" as_user "$name" kv put "/app/$name" 1
	expect 7 "/other" as_user "$name" kv put /other 2
	expect 7 "/:acl/me" as_user "$name" acl set me "uid:$user" '/**' admin
	sees "/app/x" as_user "$name" sql "select path from kv"
	sees_not "other" as_user "$name" sql "select path from kv"
	sees "app" as_user "$name" kv ls /
	sees_not "other" as_user "$name" kv ls /
	expect 0 "1" as_user "$name" --wait-ready kv get /app/x
	expect 0 "ready" as_user "$name" cluster wait
done

echo "-- a setting that may not be read is not shown as a default"
set_on_both config set quota.keys 100000
for name in a b; do
	expect 7 "/:config" as_user "$name" config get quota.keys
	expect 0 "100000" on "$name" config get quota.keys
done

echo "-- endless statements of a user do not keep others from theirs"
endless="WITH RECURSIVE t(n) AS (SELECT 1 UNION ALL SELECT n+1 FROM t) SELECT count(*) FROM t"
statements=()
for _ in 1 2 3 4; do
	exec_as_user b --timeout 1m sql "$endless" >>"$dir/endless" 2>&1 &
	statements+=("$!")
	pids+=("$!")
done
is_stopped() {
	expect 0 "1" on b sql "select 1" # each time
	grep -q "kept others waiting" "$dir/endless"
}
until_true 20 is_stopped
kill "${statements[@]}" 2>/dev/null || true # at least one has ended
wait "${statements[@]}" || true

echo "-- an audit says who wrote, from where, and who was refused"
audit() { # NAME COUNT
	on "$1" events --audit --from 1 --count "$2" -o json
}
# The refused requests come after all changes, which are as many as the revision. The leader also
# has those that the other member sent on.
changes=$(status a revision)
for name in a b; do
	audit "$name" "$((changes + 4))" >"$dir/audit"
	jq -se --arg user "uid:$user" --arg name "$name" 'map(select(.path == "/app/" + $name and
		.subject == $user and .allowed and (.origin | startswith($name + " pid ")) and
		(.request | length > 0) and (.time | length == 24))) | length == 1' "$dir/audit" ||
		fail "$name does not tell who wrote: $(cat "$dir/audit")"
	jq -se --arg user "uid:$user" 'map(select(.subject == $user and (.allowed | not) and
		.operation == "get" and .revision > 0 and (.time | length == 24) and (.reason | contains("/app/x")))) | length == 1' "$dir/audit" ||
		fail "$name does not tell who was refused: $(cat "$dir/audit")"
	grep -q "uid:$user asked to .*write.*EPERM" "$dir/$name.log" ||
		fail "the log of $name does not tell who was refused"
done
expect 7 "admin" as_user a events --audit --count 1

echo "-- a watch ends with the right to it, not by other rules, and the lock goes with its lease"
set_rule lease "uid:$user" '/:leases/*' read,write
set_rule lock "uid:$user" '/:locks/*' read,write,watch
exec_as_user b watch '/app/**' --from "$(($(status b revision) + 1))" >"$dir/events" 2>&1 &
watcher=$!
pids+=("$watcher")
exec_as_user b lock mine --ttl 4s -- sleep 60 >"$dir/lock" 2>&1 &
pids+=("$!")
is_locked() { on a kv get /:locks/mine; }
is_free() { ! is_locked; }
until_true 10 is_locked
expect 0 "" on a kv put /app/x 3
until_true 10 grep -q "put /app/x 3" "$dir/events"
set_rule app "uid:$user" '/app/**' read,list,write,watch # the same again
set_rule public '*' '/public/**' read,watch
set_rule other uid:1 '/app/**' read,watch
expect 0 "" on a kv put /app/x 4
until_true 10 grep -q "put /app/x 4" "$dir/events"
set_rule app "uid:$user" '/app/public/**' read,list,write,watch
is_locked || fail "the lock has ended with its right intact: $(cat "$dir/lock")"
set_rule lock "uid:$user" '/:locks/other' read,write,watch
status=0
wait "$watcher" || status=$?
[ "$status" -eq 7 ] || fail "the watch ended with $status: $(cat "$dir/events")"
grep -q "access rules" "$dir/events" || fail "the watch does not say why: $(cat "$dir/events")"
until_true 20 is_free

echo "-- without the rules the user is out again"
set_on_both config set acl.enabled 0
expect 7 "user $user is not admitted" as_user b kv get /app/public/x

echo "-- root is told when it makes a member in the directory of another user"
install -d -m 700 -o $user -g $user "$dir/inited" "$dir/joined" "$dir/restored"
expect 0 "chown -R $user:$user $dir/inited" "$BLIXARD" cluster init --data-dir "$dir/inited" c=127.0.0.1:1
expect 0 "" on a --timeout 20s snapshot save "$dir/backup.db"
expect 0 "chown -R $user:$user $dir/restored" "$BLIXARD" recover --from "$dir/backup.db" \
	--data-dir "$dir/restored" --name c c=127.0.0.1:1 --i-understand
expect 0 "chown -R $user:$user $dir/joined" join "$(invite a joined)" joined
