#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Tests use only those macros of Criterion that its stand-in in support/test.h has. The sanitized builds
# would notice that only in the tests that they run.
set -euo pipefail
cd "$(dirname "$0")/.."

used=$(grep -rohE --include='*.[ch]' '\b(cr_[a-z_]+|Test|TestSuite|ParameterizedTest|Theory)\(' . | sort -u)
[ -n "$used" ]
status=0
for macro in $used; do
	if ! grep -qF "#define $macro" support/test.h; then
		echo "tests/support/test.h lacks ${macro%(}: use another macro, or add it there"
		status=1
	fi
done
exit $status
