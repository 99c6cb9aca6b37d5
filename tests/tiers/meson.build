# SPDX-License-Identifier: Apache-2.0
# It waits for processes of idle priority, which other tests would starve.
test('tiers', python3, args: [files('test_tiers.py'), meson.project_source_root()], suite: ['scripts', 'all'],
  is_parallel: false, timeout: 600)
test('tiers-reachable', find_program('reachable.sh'), suite: 'scripts')
