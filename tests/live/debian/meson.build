# SPDX-License-Identifier: Apache-2.0
# Hosts that are an installed Debian, with its own packages.
test('live-faults', find_program('faults.sh'), env: live_env, depends: blixard_exe, suite: 'live',
  timeout: 180)
test('live-witness', find_program('witness.py'), args: ['--selftest'], suite: 'live')
debian_env = {'BLIXARD': blixard_exe.full_path(), 'AGENTD': agentd_exe.full_path()}
# The system that the hosts boot, if scripts/deps has installed it.
if import('fs').is_dir(meson.project_source_root() / 'build-tools' / 'debian')
  demo_postgres = find_program(meson.project_source_root() / 'scripts' / 'demo-postgres')
  test('live-postgres', demo_postgres, args: [meson.project_build_root(), '--quick'],
    depends: [blixard_exe, agentd_exe], suite: 'live', timeout: 600)
  test('live-postgres-defaults', demo_postgres, args: [meson.project_build_root()],
    depends: [blixard_exe, agentd_exe], suite: ['live', 'all'], timeout: 900)
endif
