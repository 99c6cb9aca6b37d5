#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A member that gets a new key is killed at each step, and finishes when it runs again.
. "$(dirname "$0")/lib.sh"

names=(a b c)
found "${names[@]}"
for name in "${names[@]}"; do member "$name"; done
for name in "${names[@]}"; do ready "$name"; done

key_of() { "$BLIXARD" node key --data-dir "$dir/$1"; }
pins_of() { on b cluster status -o json | jq -r ".members[] | select(.name == \"$1\") | .pins | join(\" \")"; }
accepts_two() { [ "$(pins_of a | wc -w)" = 2 ]; }
has_next() { [ -s "$dir/a/key.next" ]; }
is_installed() { [ "$(key_of a)" != "$old" ]; }
is_over() { ! has_next && [ "$(pins_of a)" = "$(key_of a)" ]; }

# reaches CHECK: begins a rotation. Fails if that has ended before the check has held, as when this
# script stands still.
reaches() {
	old=$(key_of a)
	on a node rotate-key &
	pids+=("$!")
	until "$1"; do # no pause, which could miss it
		kill -0 "${pids[-1]}" || return 1
	done
}

# killed WHAT CHECK: a is killed as soon as the check holds.
killed() {
	echo "-- killed when $1"
	until_true 60 reaches "$2"
	kill -9 "${pid_of[a]}"
	wait "${pid_of[a]}" 2>/dev/null || true
	case " $(pins_of a) " in
	*" $(key_of a) "*) ;;
	*) fail "a has a key that the others do not accept" ;;
	esac
	member a
	ready a
	until_true 20 is_over
	[ "$(key_of a)" != "$old" ] || fail "a has its previous key"
	on a kv put /x "$1" >/dev/null
	[ "$(on b kv get --consistent /x)" = "$1" ] || fail "b has another value"
}
killed "the next key is there" has_next
killed "both keys are accepted" accepts_two
killed "the next key is installed" is_installed

echo "-- a member that is missing holds the new key up, and the old one stays"
old=$(key_of a)
kill "${pid_of[c]}"
wait "${pid_of[c]}" || fail "c did not stop well"
expect_soon 6 "waits for c, which is not connected" on a --timeout 2s node rotate-key
[ "$(key_of a)" = "$old" ] || fail "a uses a key that c does not know"
kill -9 "${pid_of[a]}"
wait "${pid_of[a]}" 2>/dev/null || true
cp "$dir/a/key.pem" "$dir/old.pem"
member a
ready a
has_next || fail "a has forgotten the next key"
member c
expect 0 "the previous one is refused" on a node rotate-key
is_over || fail "a is not done: $(pins_of a)"
[ "$(key_of a)" != "$old" ] || fail "a has its previous key"

echo "-- the previous key is refused"
talk() { # KEY: says what is no frame, so that b closes the connection
	timeout 60 openssl s_client -connect "${at[b]}" -ign_eof -alpn blixard-peer/1 -cert "$1" -key "$1" \
		<<<"$(printf '%080d' 0)" 2>&1 || true
}
talk "$dir/old.pem" | grep -q "alert bad certificate" || fail "b accepts the previous key of a"
answer=$(talk "$dir/a/key.pem")
grep -q "ALPN protocol: blixard-peer/1" <<<"$answer" && ! grep -q alert <<<"$answer" ||
	fail "b does not accept the key of a: $answer"
echo "rotate killed: ok"
