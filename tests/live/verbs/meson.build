# SPDX-License-Identifier: Apache-2.0
# The verbs of services, as an operator types them.
foreach name : ['advice', 'definitions', 'periodic', 'release', 'run_rights', 'stale']
  test('live-verbs-' + name, find_program(name + '.sh'), env: live_env, depends: blixard_exe,
    suite: 'live', timeout: 240)
endforeach
foreach name : ['list_mistakes', 'leftovers', 'node_allow']
  test('live-verbs-' + name.replace('_', '-'), find_program(name + '.sh'),
    env: {'BLIXARD': blixard_exe.full_path(), 'AGENTD': agentd_exe.full_path()},
    depends: [blixard_exe, agentd_exe], suite: 'live', timeout: 300)
endforeach
test('live-verbs-allow-list', find_program('allow_list.sh'),
  env: {'BLIXARD': blixard_exe.full_path(), 'AGENTD': agentd_exe.full_path()},
  depends: [blixard_exe, agentd_exe], suite: 'live', timeout: 240)
