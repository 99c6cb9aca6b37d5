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
# sim-unit-kinds runs the same table against the simulator's model.
live_kinds = executable('live-unit-kinds',
  files('kinds.c', '../../support/unit_table.c', '../../support/unit_trial.c'),
  include_directories: [inc_public, inc_lib, inc_tests],
  link_with: [lib_units_api, lib_units, lib_os, lib_record, lib_store, lib_api, lib_base],
  dependencies: [dep_systemd, dep_mnl, dep_uv, dep_jansson, dep_openssl, dep_threads])
test('live-unit-kinds', find_program('kinds.sh'),
  args: [live_kinds, executable('puppet', files('puppet.c'), dependencies: dep_systemd),
    files('../../sim/unit_kinds.txt')],
  env: systemd_env, depends: blixard_exe, suite: 'live', timeout: 120)
