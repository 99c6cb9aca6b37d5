#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A client of another host: from its token to its removal. Here the other host is this one, so the
# client uses no socket.
. "$(dirname "$0")/lib.sh"

names=(a b c)
found "${names[@]}"
for name in "${names[@]}"; do member "$name"; done
for name in "${names[@]}"; do settled "$name"; done
# applied NAME...: waits until these members have applied all that was committed.
applied() {
	local name
	for name in "$@"; do on "$name" --timeout 20s cluster wait >/dev/null || fail "$name lags"; done
}

umask 077 # some credentials are written by hand
# enroll TOKEN NAME: makes the credentials $dir/NAME.cred.
enroll() { "$BLIXARD" client enroll --token "$1" --credentials "$dir/$2.cred" --timeout 30s; }
as() { # NAME COMMAND...
	local name=$1
	shift
	"$BLIXARD" --credentials "$dir/$name.cred" "$@"
}

echo "-- a token makes one client"
token=$(invite a alice client)
expect 0 "next" enroll "$token" alice
[ "$(stat -c %a "$dir/alice.cred")" = 600 ] || fail "others can read the credentials"
[ "$(find "$dir" -name 'alice.cred*' | wc -l)" = 1 ] || fail "something is left beside the credentials"
expect 7 "this token is not valid" enroll "$token" mallory
[ ! -e "$dir/mallory.cred" ] && [ ! -e "$dir/mallory.cred.next" ] || fail "a file was made in vain"
expect 0 "next" enroll "$token" alice # as after an answer that was lost

echo "-- it reads, writes, watches and locks"
expect 0 "" as alice kv put /app/x 1
expect 0 "1" as alice kv get /app/x --consistent
expect 0 "1" on b kv get /app/x --consistent
expect 0 "" as alice lock mine -- true
expect 0 "1" as alice --socket "tls://${at[b]}" kv get /app/x --consistent
expect 0 "alice" on a client ls --consistent

echo "-- a line of the shell that gets a process has the credentials of both clusters"
cp "$dir/alice.cred" "$dir/second.cred"
in_shell() { printf '%s\n' "$@" | as alice --other-credentials "$dir/second.cred" shell; }
expect 0 "1" in_shell "kv get /app/x --wait-ready"
in_shell "lock gone -- rm $dir/second.cred" "kv get /app/x --wait-ready" 2>"$dir/shell.err" &&
	fail "a line did not read the second credentials"
grep -q second.cred "$dir/shell.err" || fail "the line failed for another reason: $(cat "$dir/shell.err")"
as alice shell <<<"kv get /app/x --other-credentials $dir/second.cred" 2>/dev/null &&
	fail "a line with its own second credentials used the connection of the shell"

echo "-- more clients than a host has places for handshakes all come in"
stop b
stop c
freeze "${pid_of[a]}" # so that they come at once
crowd=()
for _ in {1..48}; do
	as alice --timeout 60s kv get /app/x >/dev/null &
	crowd+=($!)
done
is_crowded() { [ "$(ss -Htln "src ${at[a]}" | awk '{ print $2 }')" -ge 48 ]; }
until_true 20 is_crowded
# After 2 s without an answer a client connects again, and its first connection stays in the queue.
has_retried() { [ "$(ss -Htln "src ${at[a]}" | awk '{ print $2 }')" -ge 96 ]; }
until_true 20 has_retried
# With a few percent of a core, a member drops each handshake for a later one before it is complete.
threads=("/proc/${pid_of[a]}/task/"*)
renice -n -10 -p "${threads[@]##*/}" &>/dev/null || true # only root may
kill -CONT "${pid_of[a]}"
for pid in "${crowd[@]}"; do wait "$pid" || fail "a client of the crowd has given up"; done
for name in b c; do member "$name"; done
applied a b c

echo "-- it watches from another process, and is bound by rules as soon as they are enabled"
watch_as() { # NAME PATTERN: in the background; the pid is in $pid
	"$BLIXARD" --credentials "$dir/$1.cred" watch "$2" >"$dir/$1.events" 2>&1 &
	pid=$!
	pids+=("$pid")
}
# A watch begins some time after its command, so the path is put until it is seen.
is_seen() { # NAME PATH COMMAND...
	local name=$1 path=$2
	shift 2
	"$@" kv put "$path" 2 && grep -q "put $path 2" "$dir/$name.events"
}
watch_as alice '/app/**'
watcher=$pid
until_true 10 is_seen alice /app/y on c
expect 0 "" on a acl set app client:alice '/app/**' read,list,write,watch
expect 0 "" on a config set acl.enabled 1
applied a b c
until_true 10 is_seen alice /app/z as alice # the watch goes on, because it still may
expect 7 'client:alice has no right to "write"' as alice kv put /other 1
expect 7 "no right" as alice token create --name eve --role client
on a events --audit --from 1 --count "$(status a revision)" -o json >"$dir/audit"
jq -se 'map(select(.path == "/app/x" and .subject == "client:alice" and
	(.origin | contains("127.0.0.1:")))) | length == 1' "$dir/audit" >/dev/null ||
	fail "the audit does not tell who wrote: $(cat "$dir/audit")"

echo "-- who was enrolled under rules needs them"
expect 0 "" enroll "$(invite b bob client)" bob
expect 7 "no right" as bob kv get /app/x
expect 0 "" on a config set acl.enabled 0
applied a b c
expect 7 "only while access rules are enabled" as bob kv get /app/x
expect 0 "1" as alice kv get /app/x

echo "-- credentials without their key, or of another cluster, are of no use"
jq 'del(.key)' "$dir/alice.cred" >"$dir/no_key.cred"
expect 1 "not a credentials file" as no_key kv get /app/x
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=alice \
	-keyout "$dir/key" -out "$dir/cert" 2>/dev/null
jq --rawfile key <(cat "$dir/key" "$dir/cert") '.key = $key' "$dir/alice.cred" >"$dir/other.cred"
expect 7 "does not accept the key" as other kv get /app/x
jq '.members[].pins = ["AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"]' "$dir/alice.cred" \
	>"$dir/pins.cred"
expect 7 "has another key than the one expected" as pins kv get /app/x

echo "-- tokens end"
token=$(on a token create --name eve --role client --ttl 1s 2>/dev/null)
sleep 1.5 # until the token has expired
expect 7 "this token is not valid" enroll "$token" eve
expect 2 "this token is for a member" enroll "$(invite a d)" eve
expect 2 "for a client" join "$(invite a ivan client)" ivan

echo "-- it finds members that came after it"
join "$(invite a e voter)" e >/dev/null 2>&1 || fail "e did not join"
member e
ready e
until_true 20 status_is e role voter
address=$(status e 'members[] | select(.name=="e") | .address')
applied a b c e # alice asks one of them
expect 0 "" as alice kv put /app/x 4
grep -q "$address" "$dir/alice.cred" || fail "alice does not know e"
for name in a b; do
	until_true 20 on "$name" --timeout 20s cluster leave # after the previous change
done
applied c e
expect 0 "4" as alice --timeout 20s kv get /app/x --consistent
expect 0 "4" as alice --socket "tls://${at[a]}" --timeout 20s kv get /app/x --consistent

echo "-- it learns the new keys of members, one after the other"
for name in c e; do
	expect 0 "" on "$name" --timeout 20s node rotate-key
	applied c e
	expect 0 "4" as alice kv get /app/x --consistent
done

echo "-- what changes a member needs its address, and asks no other one"
expect 2 "which member?" as alice cluster leave
expect 1 "refused" as alice --socket tls://127.0.0.1:1 cluster leave

echo "-- a client that was removed is disconnected at once"
expect 0 "" on e client rm alice
applied c e
status=0
wait "$watcher" || status=$?
[ "$status" = 7 ] || fail "the watch ended with $status: $(cat "$dir/alice.events")"
expect 7 "does not accept the key" as alice kv get /app/x
echo "client: ok"
