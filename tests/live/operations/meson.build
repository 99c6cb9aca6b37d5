# SPDX-License-Identifier: Apache-2.0
# Everyday operations on services.
operations_env = {'BLIXARD': blixard_exe.full_path(), 'AGENTD': agentd_exe.full_path(),
  'BEAT': beat.full_path()}
# These two assert a time.
test('live-shutdown', find_program('shutdown.sh'), args: 'installed', env: operations_env,
  depends: [blixard_exe, agentd_exe, beat], suite: ['live', 'all'], is_parallel: false, timeout: 240)
test('live-shutdown-root', find_program('shutdown.sh'), env: operations_env,
  depends: [blixard_exe, beat], suite: ['live', 'all'], is_parallel: false, timeout: 240)
test('live-operations', find_program('verbs.sh'), args: 'pairs', env: operations_env,
  depends: blixard_exe, suite: ['live', 'all'], timeout: 600)
test('live-operations-all', find_program('verbs.sh'), env: operations_env + {'PATIENCE_S': '300'},
  depends: blixard_exe, suite: ['live', 'all'], is_parallel: false, timeout: 1800)
test('live-first_start', find_program('first_start.sh'), env: operations_env,
  depends: [blixard_exe, agentd_exe], suite: 'live', timeout: 400)
