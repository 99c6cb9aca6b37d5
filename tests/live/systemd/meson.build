# SPDX-License-Identifier: Apache-2.0
# Reloads, gates and the host's own life.
systemd_env = {'BLIXARD': blixard_exe.full_path(), 'AGENTD': agentd_exe.full_path()}
foreach kind : ['unloaded', 'loaded']
  test('live-reloads-' + kind, find_program('reloads.sh'), args: ['30', '0', kind], env: systemd_env,
    depends: [blixard_exe, agentd_exe], suite: ['live', 'all'], timeout: 400)
  test('live-reloads-200-' + kind, find_program('reloads.sh'), args: ['200', '1', kind],
    env: systemd_env, depends: [blixard_exe, agentd_exe], suite: ['live', 'all'], timeout: 900)
endforeach
test('live-changes', find_program('changes.sh'), env: systemd_env, depends: [blixard_exe, agentd_exe],
  suite: 'live', timeout: 400)
if import('fs').is_dir(meson.project_source_root() / 'build-tools' / 'debian')
  test('live-life', find_program('life.sh'), env: systemd_env, depends: [blixard_exe, agentd_exe],
    suite: 'live', timeout: 600)
endif
