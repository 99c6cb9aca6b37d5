#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Tokens: each lets one member in, once, in time, through any member. What is left of a join that
# nobody finishes is in the unit tests.
. "$(dirname "$0")/lib.sh"

names=(a b c)
found "${names[@]}"
is_voter() { status_is "$1" role voter; }
has_no_token() { [ "$(on "$1" token ls -o json)" = "{}" ]; }
for name in "${names[@]}"; do member "$name"; done
for name in "${names[@]}"; do ready "$name"; done

echo "-- a voter joins through members that did not make the token"
token=$(invite a d voter)
stop a
for name in b c; do expect 0 "ready" on "$name" --timeout 20s cluster wait; done
expect 0 "joined" join "$token" d
member d
ready d
until_true 20 is_voter d
until_true 10 has_no_token b
member a
ready a

echo "-- the same token lets nobody else in"
expect 7 "this token is not valid" join "$token" other
expect 5 "d is a member already" on a token create --name d

echo "-- a token has an end"
token=$("$BLIXARD" --socket "$dir/a.sock" token create --name e --ttl 1s 2>/dev/null)
sleep 1.5 # until it has expired
expect 7 "this token is not valid" join "$token" e
until_true 10 has_no_token a
token=$(invite a e)
expect 5 "e already has one" on a token create --name e
expect 0 "" on a token rm e
expect 7 "this token is not valid" join "$token" e

echo "-- a token that was cut off is not one"
expect 2 "not the whole text of a token" join "${token:0:60}" e
expect 2 "not the whole text of a token" join x e

echo "-- a token for a client makes no member"
expect 2 "for a client" join "$(invite a alice client)" alice

echo "-- the text of a token may come from standard input"
invite a f >"$dir/token"
address=127.0.0.1:$(port)
"$BLIXARD" cluster join --data-dir "$dir/f" --token - --address "$address" --timeout 30s <"$dir/token" \
	>/dev/null || fail "f did not join"
member f
ready f
[ "$(status f role)" = learner ] || fail "f is a $(status f role)"

echo "-- a member that has lost its key does not seem to join again"
stop f
rm "$dir/f/key.pem"
expect 0 "" on a --timeout 20s cluster remove f
expect 5 "whose key is lost" join "$(invite a f)" f "$address"

echo "-- a founder that begins again, even with its key, is a stranger to all of the earlier cluster"
first=127.0.0.1:$(port) address=127.0.0.1:$(port)
bootstrap_and_invite() {
	[ ! -e "$dir/x" ] || find "$dir/x" -mindepth 1 ! -name key.pem -delete
	"$BLIXARD" cluster init --data-dir "$dir/x" "x=$first" >/dev/null 2>&1
	member x
	ready x
	token=$(invite x y)
}
bootstrap_and_invite
expect 0 "joined" join "$token" y "$address"
unused=$(invite x z)
on x token create --name app --role client 2>/dev/null |
	"$BLIXARD" client enroll --credentials "$dir/app.cred" --token - >/dev/null
stop x
expect 0 "y has joined" join "$token" y "y=$address"
bootstrap_and_invite
expect 7 "not valid" join "$unused" z
expect 0 "" eval '! "$BLIXARD" --credentials "$dir/app.cred" --timeout 1s kv put /k v'
stop x
expect 5 "of another cluster" join "$token" y "$address"
