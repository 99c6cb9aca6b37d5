#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# scripts.sh COMMIT: what scripts of release 0.2 did works with this command, at a member of that
# release. It takes over a minute, because the reloads outlast the first limit of "svc render".
# shellcheck source-path=SCRIPTDIR disable=SC2154 # dir and at are of lib.sh
here=$(dirname "$0")
. "$here/../live/lib.sh"

# Meson points the variable at this build's library, which the other command would load.
old=(env -u LD_LIBRARY_PATH "$("$here/build.sh" "$1")")
export BLIXARD_SOCKET=$dir/a.sock
"${old[@]}" cluster init --data-dir "$dir/a" --name a "a=127.0.0.1:$(port)" >/dev/null
"${old[@]}" node run --data-dir "$dir/a" --socket "$BLIXARD_SOCKET" &>"$dir/a.log" &
pids+=($!)
settled a

echo x >"$dir/template"
on a svc render "$dir/template" "$dir/once" -- sleep 32 &
once=$!
"$BLIXARD" svc render "$dir/template" "$dir/watched" --watch -- sleep 32 &>"$dir/watch.log" &
pids+=("$once" $!)

echo "-- the old command reads a dump, so a host can go back during an upgrade"
"${old[@]}" svc define db --on a >/dev/null
on a dump >"$dir/dump.yaml"
expect 0 "" "${old[@]}" apply "$dir/dump.yaml" --dry-run

echo "-- a loop over all deployments restarts a stopped one"
"${old[@]}" deploy define app --copies 1 -- /bin/true >/dev/null
"${old[@]}" deploy stop app >/dev/null
expect 0 "it is stopped" on a deploy restart app --wait

echo "-- a slow reload succeeds; a watch still kills one that may hang, and then gives it longer"
wait "$once" || fail "the slow reload has failed"
until_true 30 grep -q "timeout of 30 s, and was killed; --command-timeout" "$dir/watch.log"
until_true 90 grep -q updated "$dir/watch.log"
