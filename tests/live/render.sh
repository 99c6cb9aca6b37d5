#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# "svc render" with commands that hang, tests that fail, wrong names and steady change. The service
# is a workload of the example "tenants", so this needs no root.
# shellcheck disable=SC2016 # the commands of the verb expand their own variables
. "$(dirname "$0")/lib.sh"

found a
"${TENANTS:?}" "$dir/a" app >"$dir/a.log" 2>&1 &
pids+=($!)
ready a
settled a
until_true 20 on a svc show app
on a --timeout 60s svc start app --wait >/dev/null
serve() { on a --timeout 60s svc set app --ports "$1" 2>"$dir/set.log"; }
serve http=1
echo '{{range app http}}{{port}}{{else}}down{{end}}' >"$dir/template"
mkdir "$dir/etc"
file=$dir/etc/file
render() { on a svc render "$dir/template" "$file" "$@"; }
has() { [ "$(cat "$file")" = "$1" ]; }
says() { [ "$(grep -c -- "$2" "$dir/watch.log")" = "$1" ]; } # TIMES TEXT
is_gone() { ! grep -qs '^State:.[^Z]' "/proc/$(cat "$1")/status"; }
watch() {
	: >"$dir/watch.log"
	setsid "$BLIXARD" --socket "$dir/a.sock" svc render "$dir/template" "$file" --watch "$@" &>"$dir/watch.log" &
	watcher=$!
	pids+=("$watcher")
}
unwatch() {
	kill "$watcher"
	wait "$watcher" || fail "the watch did not end well"
	[ "$(ls -A "$dir/etc")" = file ] || fail "a draft is left: $(ls -A "$dir/etc")"
}

echo "-- a file that fails its test replaces nothing, and reloads nothing"
expect 0 updated render --test 'grep -qx 1 "$1"'
serve http=2
expect 1 "stays as it is, because the test of the new file has ended with status 1" \
	render --test 'grep -qx 1 "$1"' -- touch "$dir/reloaded"
expect 1 "the test of the new file has not ended within its timeout of 100 ms" \
	render --test 'sleep 600 # $1' --command-timeout 100ms
expect 2 'must name the new file as $1' render --test 'nginx -t'
expect 2 "requires --watch" render --settle 1s
has 1 || fail "the file was replaced"
[ ! -e "$dir/reloaded" ] || fail "the command has run"
watch --test 'grep -qx 3 "$1"' -- cp "$file" "$dir/reloaded"
until_true 20 grep -q "stays as it is" "$dir/watch.log"
has 1 || fail "the watch has replaced the file"
serve http=3
until_true 20 grep -qx 3 "$dir/reloaded"
unwatch

echo "-- a command that hangs is killed with its children, and the file follows again"
cat >"$dir/reload" <<-'END'
	cd "$1" || exit
	rm hang 2>/dev/null || exec cp etc/file reloaded
	(sleep 600 & echo $! >orphan)
	setsid sh -c 'echo $$ >session; exec sleep 600' &
	trap '' TERM
	echo $$ >parent
	sleep 600 # it hangs
END
touch "$dir/hang"
watch --command-timeout 4s -- sh "$dir/reload" "$dir"
until_true 20 test -s "$dir/session" -a -s "$dir/parent"
serve http=4
until_true 30 grep -qx 4 "$dir/reloaded"
grep -q "sh has not ended within its timeout of 4 s, and was killed" "$dir/watch.log" || fail "no report"
for process in parent orphan session; do until_true 10 is_gone "$dir/$process"; done
unwatch

echo "-- a reload that was killed is retried without a change"
rm "$dir/reloaded" && touch "$dir/hang"
watch --command-timeout 2s -- sh "$dir/reload" "$dir"
until_true 30 grep -qx 4 "$dir/reloaded"
unwatch

echo "-- a stop does not wait for the timeout"
rm "$dir/parent" && touch "$dir/hang"
watch --command-timeout 1h -- sh "$dir/reload" "$dir"
until_true 20 test -s "$dir/parent"
unwatch
is_gone "$dir/parent" || fail "the command has outlived the watch"

echo "-- a burst of changes is one update, and steady change does not starve the file"
watch --settle 5s
until_true 20 says 1 updated
for port in 5 6 7; do serve http=$port; done
until_true 30 has 7
until_true 20 says 2 updated
unwatch
watch --settle 1s
until_true 20 says 1 updated
changes_meanwhile() { serve http=$((++port)) && ! has 7; }
until_true 15 changes_meanwhile
unwatch

echo "-- a missing port or service gets one warning each time that it goes missing"
watch
until_true 20 says 1 updated
for times in 1 2; do
	serve web=1
	until_true 20 has down
	serve web=2
	serve http=8
	until_true 20 has 8
	says $times 'template:1: app has no port "http"; it has web' || fail "not $times warnings"
done
unwatch
echo '{{range apq http}}{{end}}' >"$dir/template"
expect 0 "template:1: there is no service or deployment apq" render
echo '{{range "app"}}{{end}}' >"$dir/template"
expect 2 "template:1: the names of a range take no quotes" render
echo '{{range app*}}{{end}}' >"$dir/template"
expect 2 "template:1: /:services/app*" render
