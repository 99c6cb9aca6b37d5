#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# own_keys.sh COMMIT: a user's own keys, stored by release 0.3, do not become fields in an upgrade.
# shellcheck source-path=SCRIPTDIR disable=SC2154 # dir and at are of lib.sh
here=$(dirname "$0")
. "$here/../live/lib.sh"

# Meson points the variable at this build's library, which the other command would load.
old=(env -u LD_LIBRARY_PATH "$("$here/build.sh" "$1")")
export BLIXARD_SOCKET=$dir/a.sock
run() {
	"$@" node run --data-dir "$dir/a" --socket "$BLIXARD_SOCKET" &>>"$dir/a.log" &
	member=$!
	pids+=("$member")
	settled a
}
edit() {
	local path=$1 filter=$2
	shift 2
	"$@" kv put "$path" "$("$@" kv get "$path" | jq -c "$filter")" >/dev/null
}
is_held_by() { on a cluster status -o json | jq -e ".cluster_version == 5 and .version_obstacle.path == \"$1\""; }

"${old[@]}" cluster init --data-dir "$dir/a" --name a "a=127.0.0.1:$(port)" >/dev/null
run "${old[@]}"
"${old[@]}" svc define web --data none -- /bin/true >/dev/null
"${old[@]}" deploy define app --copies 0 -- /bin/true >/dev/null
edit /:services/web '.user = "ann"' "${old[@]}"
edit /:deployments/app '.versions[].template.reload = true' "${old[@]}"
kill "$member"
wait "$member" || true
run "$BLIXARD"

echo "-- the version waits, and the records stay usable"
until_true 10 is_held_by /:deployments/app
on a deploy stop app >/dev/null
on a svc set web --stop-timeout 7s >/dev/null
on a svc start web >/dev/null
on a svc stop web >/dev/null
expect 0 '"user":"ann"' on a kv get /:services/web
! on a svc define other --user ann -- /bin/true || fail "a new key was accepted"
edit /:deployments/app '.versions[].template |= (."x-reload" = .reload | del(.reload))' "$BLIXARD"
is_held_by /:services/web
grep -q 'rename it to "x-user"' <<<"$(on a doctor)" || fail "the doctor does not name the key"

echo "-- it rises after the last key is renamed"
edit /:services/web '."x-user" = .user | del(.user)' "$BLIXARD"
until_true 10 status_is a cluster_version 7
on a svc define other --user ann -- /bin/true >/dev/null
