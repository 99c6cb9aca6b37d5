#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Three members that encrypt, and what they do with others who connect.
. "$(dirname "$0")/lib.sh"

names=(a b c)
found "${names[@]}"
for name in "${names[@]}"; do member "$name"; done
for name in "${names[@]}"; do ready "$name"; done

echo "-- members with keys work together"
expect 0 "" on a kv put /x 1
expect 0 "1" on b kv get --consistent /x
expect 0 "1" on c kv get --consistent /x

# talk ARGUMENT...: what s_client says until a ends the connection.
talk() { timeout 60 openssl s_client -connect "${at[a]}" -ign_eof "$@" <<<"" 2>&1 || true; }
# refused TEXT ARGUMENT...: s_client gets this alert.
refused() {
	local text=$1 out
	shift
	out=$(talk "$@")
	case "$out" in
	*"$text"*) echo "ok refused: $text: $*" ;;
	*) fail "no \"$text\" with $*: $out" ;;
	esac
}
peer=(-alpn blixard-peer/1)
key_b=(-cert "$dir/b/key.pem" -key "$dir/b/key.pem")
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=b \
	-keyout "$dir/other.key" -out "$dir/other.cert" 2>/dev/null

echo "-- strangers get an alert"
refused "alert protocol version" -tls1_2 "${peer[@]}" "${key_b[@]}"
refused "alert number 116" "${peer[@]}" # certificate required
refused "alert bad certificate" "${peer[@]}" -cert "$dir/other.cert" -key "$dir/other.key"
refused "alert number 120" -alpn h2 "${key_b[@]}" # no application protocol
refused "alert bad certificate" -alpn blixard-client/1 "${key_b[@]}"
refused "alert bad certificate" "${key_b[@]}"

echo "-- a member gets a connection without early data, tickets and renegotiation"
out=$(talk "${peer[@]}" "${key_b[@]}")
for text in "TLSv1.3" "ALPN protocol: blixard-peer/1" "Early data was not sent" \
	"Secure Renegotiation IS NOT|forbids renegotiation"; do
	grep -q -E -i "$text" <<<"$out" || fail "no \"$text\": $out"
done
if grep -q "New Session Ticket" <<<"$out"; then fail "it got a ticket: $out"; fi

echo "-- a plain connection is not accepted"
python3 - "${at[a]}" <<'PYTHON' || fail "a plain connection got an answer"
import socket, sys
host, port = sys.argv[1].rsplit(":", 1)
with socket.create_connection((host, int(port)), timeout=60) as s:
    s.sendall(bytes(24))
    sys.exit(s.recv(100) != b"")
PYTHON

echo "-- silent connections do not keep members out"
python3 - "${at[a]}" "$dir/silent" <<'PYTHON' &
import socket, sys, time
host, port = sys.argv[1].rsplit(":", 1)
silent = [socket.create_connection((host, int(port)), timeout=60) for _ in range(200)]
open(sys.argv[2], "w").close()
time.sleep(30)
PYTHON
pids+=("$!")
until_true 20 test -e "$dir/silent"
kill "${pid_of[b]}"
wait "${pid_of[b]}" || fail "b did not stop well"
member b
ready b
expect 0 "1" on b kv get --consistent /x

echo "-- a member whose key was replaced behind its back is told why"
kill "${pid_of[c]}"
wait "${pid_of[c]}" || fail "c did not stop well"
cp "$dir/c/key.pem" "$dir/kept.pem"
lost="put its former key.pem back, or remove it from the cluster"
# refused_with WHAT: c runs without its own key, is not taken for one that was removed, and says why.
refused_with() {
	: >"$dir/c.log"
	member c
	until_true 10 grep -q "$lost" "$dir/c.log"
	until_true 10 status_is c state read-only
	expect 3 "$lost" on c kv get --consistent /x
	expect 3 "$lost" on c --timeout 20s node rotate-key
	! grep -q "was removed" "$dir/c.log" || fail "with $1, c says that it was removed"
	[ ! -e "$dir/c/key.next" ] || fail "with $1, c made another key"
	kill "${pid_of[c]}"
	wait "${pid_of[c]}" || fail "c did not stop well"
}
rm "$dir/c/key.pem"
refused_with "no key"
cp "$dir/b/key.pem" "$dir/c/key.pem"
refused_with "the key of another member"
cat "$dir/other.key" "$dir/other.cert" >"$dir/c/key.pem"
refused_with "a new key"

echo "-- with its former key it continues, without a restart"
put_back() {
	cp "$dir/kept.pem" "$dir/c/key.new"
	mv "$dir/c/key.new" "$dir/c/key.pem"
	ready c
	expect 0 "1" on c --timeout 20s kv get --consistent /x
}
: >"$dir/c.log"
member c
until_true 10 grep -q "does not know the key of this member" "$dir/c.log"
put_back

echo "-- also if it has started without any key"
kill "${pid_of[c]}"
wait "${pid_of[c]}" || fail "c did not stop well"
rm "$dir/c/key.pem"
: >"$dir/c.log"
member c
until_true 10 grep -q "$lost" "$dir/c.log"
put_back
echo "tls: ok"
