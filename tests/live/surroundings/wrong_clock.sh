#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A clock that is years ahead for a while does no lasting harm.
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/../lib.sh"

preload=$(faketime -m now printenv LD_PRELOAD)
up_ahead() { LD_PRELOAD=$preload FAKETIME=+3650d FAKETIME_DONT_FAKE_MONOTONIC=1 member "$1"; }
halt() {
	kill -9 "$pid"
	wait "$pid" 2>/dev/null || true
}
is_in_time() { [ $(($(status "$1" time_ms) / 1000 - $(date +%s))) -lt 900 ]; }
writes_as_leader() { on c cluster transfer c && on c kv put /k 1 && status_is c state leader; }
has_no_token() { ! on s kv get "/:tokens/$1"; }

echo "-- a voter that starts with such a clock, and leads, does not move the cluster's time"
found a b c
member a
member b
ready a
up_ahead c
ready c
until_true 30 writes_as_leader
on a --timeout 20s kv put /k 2
is_in_time a || fail "the cluster's time is $(status a time_ms)"
expect 0 "" join "$(invite c d)" d
halt

echo "-- a sole voter cannot know, but its tokens still work, and still expire"
found s
up_ahead s
settled s
halt
member s
ready s
is_in_time s && fail "the clock was not ahead"
expect 0 "" join "$(invite s t)" t
on s token create --name late --ttl 1s &>/dev/null
until_true 30 has_no_token late
diagnosed "ahead of the clocks of all members" on s
expect 1 "a new cluster" on s doctor
