#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The demonstration, with the command that was just built.
set -euo pipefail
export BLX_DEMO_START_MS=4999 # the first service does not wait for a lease of 10 s
status=0
out=$("$(dirname "$0")/../../scripts/demo") || status=$?
echo "$out"
[ $status = 0 ] || exit $status
# The demonstration also succeeds where it cannot show the failover.
case $out in
*"loses its power"*"web.service runs on"*) ;;
*"the failover is not shown"*) exit 77 ;;
*)
	echo "FAILED: not all was shown"
	exit 1
	;;
esac
