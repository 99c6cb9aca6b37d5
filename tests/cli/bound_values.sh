#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# kv put and kv cas with --ttl and --lease, at a member that is a cluster by itself. Argument:
# the command.
set -u

blixard=$1
dir=$(mktemp -d "${TMPDIR:-/tmp}/blx-bound-XXXXXX")
for variable in $(compgen -e BLIXARD_); do
	unset "$variable"
done
export BLIXARD_SOCKET=$dir/sock
member=
trap '[ -z "$member" ] || { kill "$member"; wait "$member"; }; rm -rf "$dir"' EXIT

fail() {
	echo "FAILED: $*"
	cat "$dir/out" "$dir/log"
	exit 1
}

# run CODE ARG...: runs the command, and checks its exit code.
run() {
	local want=$1 code=0
	shift
	timeout 60 "$blixard" "$@" >"$dir/out" 2>&1 || code=$?
	[ "$code" -eq "$want" ] || fail "blixard $*: exit code $code, not $want"
}

# gone PATH: waits until the value is removed.
gone() {
	local code=0
	while [ "$code" -eq 0 ]; do
		sleep 0.05
		timeout 60 "$blixard" kv get "$1" >"$dir/out" 2>&1 || code=$?
	done
	[ "$code" -eq 4 ] || fail "blixard kv get $1: exit code $code, not 4"
}

port=$("$(dirname "$0")/../support/port.py")
run 0 cluster init --data-dir "$dir/data" --name n1 --member "n1=127.0.0.1:$port"
"$blixard" node run --data-dir "$dir/data" --socket "$dir/sock" 2>"$dir/log" &
member=$!
until "$blixard" kv put /begun 1 >"$dir/out" 2>&1; do
	kill -0 "$member" 2>/dev/null || fail "the member has ended"
	sleep 0.05
done

run 0 kv put /kept 1 --ttl 24h
run 0 kv put /a 1 --ttl 300ms
gone /a
run 0 kv cas /begun 2 --expect 1 --ttl 300ms
gone /begun
run 0 kv get /kept
run 0 kv rm /kept
run 0 lease ls
! grep -q 'time to live' "$dir/out" || fail "a lease was left behind"

run 0 lease grant --ttl 5m
lease=$(cat "$dir/out")
run 0 kv put /a 1 --lease "$lease"
run 5 kv put /a 1 --lease "$lease" --if-absent
run 0 lease revoke "$lease"
run 4 kv get /a
run 4 kv put /a 1 --lease "$lease"
grep -q 'the lease has ended' "$dir/out" || fail "the reason is missing"

# The member is gone when the command under a lock ends.
run 3 lock nightly --ttl 1h -- sh -c "kill -9 $member; exit 3"
wait "$member" 2>/dev/null
member=
grep -Eq 'blixard lease revoke [0-9a-f]{16}' "$dir/out" || fail "the lock stays held without a word"
echo ok
