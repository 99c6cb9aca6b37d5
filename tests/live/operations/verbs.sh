#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Boots the hosts for verbs.py, which runs verbs.table. Arguments go to verbs.py.
export BLX_LIVE_DIR=/tmp # /var of the hosts is another
here=$(dirname "$0")
# shellcheck source=tests/live/lib.sh
. "$here/../lib.sh"
# shellcheck source=tests/live/hosts.sh
. "$here/../hosts.sh"

chmod 755 "$dir"
first_times=(host.lease=6s health.failed_after=20s fence.margin=200ms drain.parallel=64)
# shellcheck disable=SC2119 # the default settings
hosts_up
for i in 1 2 3; do user_manager $i 65534; done
"$here/verbs.py" "$dir" "$here/verbs.table" "$@" || fail "see the cells above"
