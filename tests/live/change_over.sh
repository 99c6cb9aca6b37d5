#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A running cluster whose members do not encrypt changes over, one member after the other, as
# docs/operate/security.md describes.
. "$(dirname "$0")/lib.sh"

names=(a b c)
plain=(--insecure-transport)
found "${names[@]}"
for name in "${names[@]}"; do
	[ ! -e "$dir/$name/key.pem" ] || fail "$name has a key already"
done
writes=0
# works NAME: a write through the member arrives everywhere, and all are connected.
works() {
	local name
	for name in "${names[@]}"; do
		ready "$name"
		until_true 10 all_connected "$name"
	done
	writes=$((writes + 1))
	on "$1" --timeout 10s kv put /x $writes >/dev/null
	for name in "${names[@]}"; do
		[ "$(on "$name" kv get --consistent /x)" = $writes ] || fail "$name has another value"
	done
}
# again NAME OPTION...: restarts the member.
again() {
	stop "$1"
	member "$@"
	works "$1"
}
all_connected() {
	on "$1" cluster status -o json | jq -e 'all(.members[]; .connected)'
}

echo "-- without a secret no member gets a key"
for name in "${names[@]}"; do
	rm "$dir/$name/secret"
	member "$name" --insecure-transport
done
for name in "${names[@]}"; do ready "$name"; done
expect 2 "the cluster has no secret" on a node rotate-key
for name in "${names[@]}"; do
	kill "${pid_of[$name]}"
	wait "${pid_of[$name]}" || fail "$name did not stop well"
done
openssl rand -hex 32 >"$dir/new"
for name in "${names[@]}"; do
	install -m 600 "$dir/new" "$dir/$name/secret"
	member "$name" --insecure-transport
done
for name in "${names[@]}"; do ready "$name"; done

echo "-- a member that accepts only its own kind gets no key"
again a
expect 2 "restart all members with --insecure-transport first" on a node rotate-key
again a --insecure-transport

echo "-- each member gets a key while it runs"
for name in "${names[@]}"; do
	pin=$(on "$name" --timeout 20s node rotate-key 2>/dev/null) || fail "$name got no key"
	[ "$pin" = "$("$BLIXARD" node key --data-dir "$dir/$name")" ] || fail "$name has another key"
	works "$name"
done

echo "-- then plain connections are no longer allowed"
for name in "${names[@]}"; do again "$name"; done
echo "-- and back"
for name in "${names[@]}"; do again "$name" --insecure-transport; done
mv "$dir/b/key.pem" "$dir/b/key.away"
again b --insecure-transport
echo "change over: ok"
