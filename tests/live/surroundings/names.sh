#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Names that resolve late or to loopback only, and addresses at which nobody can be reached.
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/../lib.sh"

# Only the test's own hosts file resolves names.
in_private() {
	local user=()
	[ "$(id -u)" = 0 ] || user=(--map-root-user)
	# shellcheck disable=SC2016 # the inner shell expands them
	exec unshare "${user[@]}" --mount sh -c 'mount --bind "$0/hosts" /etc/hosts &&
		mount --bind "$0/nsswitch.conf" /etc/nsswitch.conf && exec "$@"' "$dir" "$@"
}
is_up() { on a cluster status; }
listens_at() { status_is "$1" listen "$2"; }

echo "hosts: files" >"$dir/nsswitch.conf"
echo "127.0.0.1 localhost" >"$dir/hosts"
own=$(port)
"$BLIXARD" cluster init --bundle "$dir" "a=a.test:$own" "b=127.0.0.1:$(port)" &>/dev/null
"$BLIXARD" cluster init --data-dir "$dir/a" --from "$dir/a.bundle" >/dev/null

echo "-- a member waits for its own name"
in_private "$BLIXARD" node run --data-dir "$dir/a" --socket "$dir/a.sock" 2>"$dir/a.log" &
pids+=($!)
until_true 20 is_up
listens_at a "" || fail "a listens at $(status a listen)"
diagnosed "a does not listen yet" on a
grep -q "listen at a.test:$own: .*trying again" "$dir/a.log" || fail "a does not log its wait"

echo "-- and says so if other hosts cannot reach the result"
echo "127.0.1.1 a.test" >>"$dir/hosts"
until_true 20 listens_at a "127.0.1.1:$own"
grep -q "resolves only to loopback" "$dir/a.log" || fail "a does not warn of loopback"
diagnosed "a listens at 127.0.1.1:$own" on a

echo "-- a corrected name takes the restart that the doctor advises"
expect 1 "Then restart it" on a doctor
echo "127.0.2.1 a.test" >"$dir/hosts"
kill "${pids[0]}"
wait "${pids[0]}"
in_private "$BLIXARD" node run --data-dir "$dir/a" --socket "$dir/a.sock" 2>"$dir/a.log" &
pids+=($!)
until_true 20 listens_at a "127.0.2.1:$own"

echo "-- an address must name one host, and belong to one member"
found c
member c
settled c
token=$(invite c d)
for host in 0.0.0.0 '[::]' 0 224.0.0.1; do
	expect 2 "one host" "$BLIXARD" cluster init --data-dir "$dir/x" "x=$host:7400"
	expect 2 "one host" on c node set-address c "$host:7400"
	expect 2 "one host" join "$token" d "$host:7400"
done
expect 5 "c has the address" join "$token" d "${at[c]}"
expect 0 "" join "$token" d
