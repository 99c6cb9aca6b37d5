#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Who gets what by HTTP.
. "$(dirname "$0")/lib.sh"

umask 077
token=$(openssl rand -hex 16)
echo "$token" >"$dir/tokens"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=b \
	-addext subjectAltName=IP:127.0.0.1 -keyout "$dir/key" -out "$dir/cert" 2>/dev/null
cat "$dir/cert" >>"$dir/key"
found a b c
a=127.0.0.1:$(port) b=127.0.0.1:$(port)
get() { curl -q --noproxy '*' -sS -m 20 -w '%{http_code}' "$@" | tr '\n' ' '; }
as() { get -H "Authorization: Bearer $1" "$a$2"; } # TOKEN PATH
answers() { [[ $(get "${@:2}") == *"$1" ]]; }      # STATUS ARGUMENT...

echo "-- a member does not start with options that would give secrets away"
start() { timeout 20 "$BLIXARD" node run --data-dir "$dir/a" --socket none "$@"; }
expect 2 "needs --http-key" start --http 192.0.2.1:7480
expect 2 "HOST:PORT" start --http 7480
expect 2 "require --http" start --http-tokens "$dir/tokens"
install -m 644 "$dir/tokens" "$dir/open"
expect 2 "mode 600" start --http "$a" --http-tokens "$dir/open"
expect 2 "cert:1: a line has" start --http "$a" --http-tokens "$dir/cert"
expect 2 "a key and its certificate" start --http "$a" --http-key "$dir/cert"
expect 1 "in use" start --http "unix:$dir/open"

echo "-- only a server loads libmicrohttpd"
[[ $(ldd "$BLIXARD") != *libmicrohttpd* ]] || fail "each command loads libmicrohttpd"
mkdir "$dir/lib"
ln -s "$(ldd "$BLIXARD" | awk '/libjansson/ { print $3 }')" "$dir/lib/libmicrohttpd.so.12"
LD_LIBRARY_PATH=$dir/lib:${LD_LIBRARY_PATH:-} expect 2 "cannot load libmicrohttpd" start --http "$a"

echo "-- alone it lives, but is not ready"
member a --http "$a" --http-tokens "$dir/tokens"
first=$pid
until_true 20 answers 200 "$a/livez"
expect 0 "not caught up 503" get "$a/readyz"
expect 0 "blixard_has_leader 0" as "$token" /metrics

echo "-- by TLS 1.3, and at a unix socket"
member b --http "$b" --http-key "$dir/key"
others=("$pid")
member c --http "unix:$dir/c.http"
others+=("$pid")
until_true 20 answers 200 "$a/readyz"
until_true 20 answers 200 --cacert "$dir/cert" "https://$b/readyz"
expect 35 "" get --cacert "$dir/cert" --tls-max 1.2 "https://$b/livez"
until_true 20 answers 200 --unix-socket "$dir/c.http" http://c/readyz
settled a
expect 0 " 401" get --unix-socket "$dir/c.http" -H "Authorization: Bearer $token" http://c/metrics

echo "-- all but probes need a token"
for name in shown hidden; do on a svc define "$name" >/dev/null; done
until_true 10 on a svc show hidden
for path in /metrics /api/{status,nodes,services,migrations}; do
	answers 401 "$a$path" || fail "$path needs no token"
	expect 0 "not valid 401" as "${token%?}" "$path"
	answers 200 -H "Authorization: Bearer $token" "$a$path" || fail "$path: $(as "$token" "$path")"
done
expect 0 " 405" get -d x -H "Authorization: Bearer $token" "$a/api/nodes"
expect 0 " 404" as "$token" /api/../tokens
expect 0 '"hidden"' as "$token" /api/services

echo "-- a token with credentials shows what that client may read"
on a config set acl.enabled 1 >/dev/null
"$BLIXARD" client enroll --token "$(invite a eve client)" --credentials "$dir/eve.cred" \
	--timeout 30s >/dev/null
eve=$(openssl rand -hex 16)
echo "$eve $dir/eve.cred" >"$dir/tokens"
expect 0 "not valid 401" as "$token" /metrics
on a acl set one client:eve /:services/shown read,list >/dev/null
on a kv get --consistent /:acl/one >/dev/null
expect 0 "/:metrics" as "$eve" /metrics
expect 7 "/:metrics" "$BLIXARD" --credentials "$dir/eve.cred" --socket "tls://${at[a]}" metrics b
expect 0 '"shown"' as "$eve" /api/services
expect 0 '"keys":null' as "$eve" /api/status
[[ $(as "$eve" /api/services) != *hidden* ]] || fail "eve sees a service without the right"
on a acl set two client:eve /:metrics read >/dev/null
until_true 10 answers 200 -H "Authorization: Bearer $eve" "$a/metrics"
stream() { curl -q --noproxy '*' -sN -m 90 -H "Authorization: Bearer $1" "$a/api/stream"; }
expect 0 "not valid 401" as "$token" /api/stream
stream "$eve" >"$dir/eve.stream" &
reader=$!
until_true 20 grep -q "writes/s.*shown.*Only administrators" "$dir/eve.stream"
on a client rm eve >/dev/null
wait "$reader" || fail "the stream has outlived its client"
! grep -q hidden "$dir/eve.stream" || fail "the stream shows a service without the right"
until_true 10 answers 403 -H "Authorization: Bearer $eve" "$a/metrics"

echo "-- without a quorum it still lives"
for pid in "${others[@]}"; do
	kill "$pid"
	wait "$pid" || fail "a member did not stop well"
done
[ ! -e "$dir/c.http" ] || fail "the socket is left"
until_true 20 answers 503 "$a/readyz"
expect 0 "ok 200" get "$a/livez"
echo "$token" >"$dir/tokens"
stream "$token" >"$dir/stream" &
until_true 20 grep -q "lost the connection to b" "$dir/stream"
kill "$first"
wait "$first" || fail "a did not stop well"
