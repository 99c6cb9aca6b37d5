#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A lease that is not kept ends soon after its time to live, and not before.
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/lib.sh"

now_ms() { date +%s%3N; }
has_ended() {
	on a kv get --consistent "/:leases/$1" && return 1
	[ $? = 4 ]
}

found a b c
for name in a b c; do member "$name"; done
settled a

asked=$(now_ms)
lease=$(on a lease grant --ttl 1s)
granted=$(now_ms)
until_true 10 has_ended "$lease"
ended=$(now_ms)
[ $((ended - asked)) -ge 1000 ] || fail "it ended after $((ended - asked)) ms"
[ $((ended - granted)) -lt 3000 ] || fail "it took $((ended - granted)) ms to end"
