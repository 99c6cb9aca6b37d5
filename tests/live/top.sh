#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# top in a terminal: its keys, and a member that goes and comes back.
. "$(dirname "$0")/lib.sh"

terminal() { tmux -f /dev/null -S "$dir/tmux" "$@"; }
trap 'terminal kill-server 2>/dev/null || true; cleanup' EXIT
is_shown() { [[ $(terminal capture-pane -p) == *"$1"* ]]; }
shows() { soon 20 is_shown "$1" || fail "no \"$1\" in: $(terminal capture-pane -p)"; }
# A screen is drawn in pieces, so both conditions are waited for together.
is_only_shown() { # TEXT ABSENT_TEXT
	local screen
	screen=$(terminal capture-pane -p) && [[ $screen == *"$1"* && $screen != *"$2"* ]]
}

found a
member a
settled a
export LC_ALL=C.UTF-8 SHELL=/bin/sh
terminal new-session -d -x 80 -y 20 "TERM=screen '$BLIXARD' --socket $dir/a.sock top; echo exit \$?; cat"
shows "Leader a"
shows "writes/s"
terminal send-keys 5
soon 20 is_only_shown "5 Services: None." Members || fail "not only that panel: $(terminal capture-pane -p)"
printf 'svc define web%s\n' {10..39} | on a shell >/dev/null
shows web10
on a svc define zebra >/dev/null
terminal send-keys Tab
shows "service zebra is defined"
terminal send-keys 5
shows web10
# top reads services before events, and scrolls only as far as it has rows.
scrolls_to_zebra() { terminal send-keys NPage && is_only_shown "zebra    Stopped" web10; }
soon 20 scrolls_to_zebra || fail "the screen has not scrolled: $(terminal capture-pane -p)"
terminal send-keys p
shows PAUSED
terminal send-keys p

kill "$pid"
wait "$pid"
shows "OUT OF DATE"
member a
shows "p pause"
terminal send-keys q
shows "exit 0"
