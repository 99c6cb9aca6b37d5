# SPDX-License-Identifier: Apache-2.0
# Hosts that are an installed Debian, with its own packages.
test('live-faults', find_program('faults.sh'), env: live_env, depends: blixard_exe, suite: 'live',
  timeout: 180)
