#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# observed.sh PROGRAM: examples/observed.c serves metrics and the doctor's findings.
# shellcheck disable=SC1091,SC2154 # lib.sh sets dir
. "$(dirname "$0")/lib.sh"

umask 077
token=$(openssl rand -hex 16)
echo "$token" >"$dir/tokens"
found a b # b never starts, so a has no leader
"$1" "$dir/a" "unix:$dir/http" "$dir/tokens" &
daemon=$!
has() { # PATH TEXT
	[[ $(curl -q --noproxy '*' -s -m 20 --unix-socket "$dir/http" \
		-H "Authorization: Bearer $token" "http://a$1") == *"$2"* ]]
}
result=0
(
	until_true 20 has /metrics "blixard_has_leader 0"
	until_true 20 has /api/status '"severity":"critical","check":"no-leader"'
) || result=1
kill "$daemon"
wait "$daemon" || true
exit "$result"
