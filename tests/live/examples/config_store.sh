#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# config_store.sh PROGRAM: three copies of the example share their settings, refuse an outdated write,
# and continue after a kill.
. "$(dirname "$0")/../lib.sh"
program=$1
declare -A input

start() { # NAME
	local fd
	rm -f "$dir/$1.in"
	mkfifo "$dir/$1.in"
	(
		for fd in "${input[@]}"; do exec {fd}>&-; done # or the other copies never see their input end
		exec "$program" "$dir/$1" <"$dir/$1.in" &>"$dir/$1.log"
	) &
	pids+=($!) pid_of[$1]=$!
	exec {fd}>"$dir/$1.in"
	input[$1]=$fd
}
said() { until_true 30 grep -qx "$2" "$dir/$1.log"; } # NAME LINE

# ask NAME COMMAND LINE: repeats the command until the answer is this line, because an election fails it.
is_answered() { echo "$2" >&"${input[$1]}" && soon 1 grep -qx "$3" "$dir/$1.log"; }
ask() { until_true 30 is_answered "$@"; }

found a b c
for name in a b c; do start $name; done
for name in a b c; do said $name "loaded:"; done

echo "-- a change reaches all copies"
ask b "get port" "cannot get /settings/port: not found"
ask a "set port 0 80" "loaded: port=80"
for name in a b c; do said $name "loaded: port=80"; done
ask b "get port" "/settings/port is 80 at revision [0-9]*"
revision=$(sed -n 's/.* is 80 at revision //p' "$dir/b.log" | head -n 1)

echo "-- the second of two writes that name one revision is refused"
ask b "set port $revision 8080" "loaded: port=8080"
said c "loaded: port=8080"
ask c "get port" "/settings/port is 8080 at revision [0-9]*"
current=$(sed -n 's/.* is 8080 at revision //p' "$dir/c.log" | head -n 1)
ask c "set port $revision 9090" "refused: /settings/port is at revision $current"
ask a "set port latest 9090" "usage: .*"

echo "-- two copies continue without the third, which catches up"
kill -9 "${pid_of[a]}"
wait "${pid_of[a]}" 2>/dev/null || true
ask b "set motd 0 good morning" "loaded: motd=good morning port=8080"
start a
said a "loaded: motd=good morning port=8080"

echo "-- a copy stops at the end of its input"
fd=${input[c]}
exec {fd}>&-
wait "${pid_of[c]}" || fail "c exits with $?"

echo "-- and at SIGTERM"
kill -TERM "${pid_of[b]}"
wait "${pid_of[b]}" || fail "b exits with $?"
