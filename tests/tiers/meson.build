# SPDX-License-Identifier: Apache-2.0
tiers_args = [files('test_tiers.py'), meson.project_source_root(), meson.project_build_root()]
# It waits for processes of idle priority, which other tests would starve.
test('tiers', python3, args: tiers_args + 'Tiers', suite: ['scripts', 'all'], is_parallel: false, timeout: 600)
# The lists name tests that exist only with these.
if with_cli and dep_systemd.found() and dep_yaml.found()
  test('tiers-selection', python3, args: tiers_args + 'Selection', suite: 'scripts')
endif
test('tiers-reachable', find_program('reachable.sh'), suite: 'scripts')
