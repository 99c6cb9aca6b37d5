#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# top in a terminal: its keys, and a member that goes and comes back.
. "$(dirname "$0")/lib.sh"

terminal() { tmux -f /dev/null -S "$dir/tmux" "$@"; }
trap 'terminal kill-server 2>/dev/null || true; cleanup' EXIT
is_shown() { [[ $(terminal capture-pane -p) == *"$1"* ]]; }
shows() { soon 20 is_shown "$1" || fail "no \"$1\" in: $(terminal capture-pane -p)"; }

found a
member a
settled a
export LC_ALL=C.UTF-8 SHELL=/bin/sh
terminal new-session -d -x 80 -y 20 "TERM=screen '$BLIXARD' --socket $dir/a.sock top; echo exit \$?; cat"
shows "Leader a"
shows "writes/s"
terminal send-keys 5
shows "5 Services: None."
! is_shown Members || fail "the key shows more than its panel"
for i in {10..39}; do on a svc define "web$i" >/dev/null; done
shows web10
on a svc define zebra >/dev/null
terminal send-keys Tab
shows "service zebra is defined"
terminal send-keys 5 NPage NPage
shows "zebra    Stopped"
! is_shown web10 || fail "the screen has not scrolled"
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
