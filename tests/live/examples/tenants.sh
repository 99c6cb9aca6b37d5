#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# tenants.sh PROGRAM: a tenant of the example moves between three processes, and survives a kill.
. "$(dirname "$0")/../lib.sh"
program=$1

start() { # NAME [TENANT...]
	"$program" "$dir/$1" "${@:2}" &>>"$dir/$1.log" &
	pids+=($!) pid_of[$1]=$!
}
ask() { on "$asked" --timeout 30s "$@"; }

# Sets owner and token if acme runs under a new token, and has written that token.
has_moved() {
	local record epoch
	record=$(ask kv get /:services/acme) || return
	epoch=$(jq -e "select(.state == \"Running\" and .epoch > $token) | .epoch" <<<"$record") || return
	[ "$(ask kv get /tenants/acme | jq .epoch)" = "$epoch" ] || return
	owner=$(jq -r .owner <<<"$record") token=$epoch
}
moved() {
	until_true 60 has_moved
	grep -qx "acme runs with token $token" "$dir/$owner.log" || fail "$owner has not started acme"
}
is_node() { ask node show "$1" -o json | jq -e '.drivers == ["tenants"] and .lease > 0'; }

found a b c
asked=a token=0 owner=
for name in a b c; do start $name; done
settled a
ask config set host.lease 3s
ask config set health.degraded_after 2s
ask config set health.failed_after 4s
for name in a b c; do until_true 30 is_node $name; done

echo "-- a daemon defines a tenant, and an operator migrates it"
kill "${pid_of[c]}"
wait "${pid_of[c]}" || fail "c exits with $?"
start c acme
moved
expect 0 "driver:tenants" ask svc ls
from=$owner to=$([ "$owner" = a ] && echo b || echo a)
ask svc migrate acme --to "$to" --wait
moved
[ "$owner" = "$to" ] || fail "acme is on $owner, not on $to"
grep -qx "acme has stopped" "$dir/$from.log" || fail "$from has not stopped acme"
expect 0 "acme" ask why acme

echo "-- a drain moves it"
ask node drain "$to" --wait
moved
[ "$owner" != "$to" ] || fail "acme is still on $to"
ask node undrain "$to"

echo "-- it survives the kill of its process"
asked=$to killed=$owner
kill -9 "${pid_of[$killed]}"
wait "${pid_of[$killed]}" 2>/dev/null || true
moved
[ "$owner" != "$killed" ] || fail "acme is still on $killed"
ask svc stop acme --wait
ask svc rm acme --release
