#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# "lock" and "elect" end all processes of their command before the next holder starts. Without root.
if [ "$(id -u)" = 0 ]; then
	PATH=/usr/local/bin:/usr/bin:/bin exec setpriv --reuid=1234 --regid=1234 --clear-groups "$0"
fi
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/lib.sh"

found a b c
for name in a b c; do member "$name"; done
for name in a b c; do ready "$name"; done
if [ "$(status a leader)" = c ]; then # the cases cut c off
	expect 0 "" on c cluster transfer a
fi
python3 -B "$(dirname "$0")/lock_tree.py" "$dir" "$pid" || fail "see above"
