# SPDX-License-Identifier: Apache-2.0
foreach name : ['agentd', 'backup', 'founding', 'life', 'offline', 'rotation', 'signals']
  test('unit-embed-' + name,
    executable('test-embed-' + name, files('test_' + name + '.c'), link_whole: fixtures['one'],
      include_directories: [inc_public, inc_lib, inc_tests, include_directories('../api')],
      link_with: member_libs,
      dependencies: member_deps),
    suite: 'unit', timeout: 120)
endforeach
test('unit-embed-unit-wait',
  executable('test-embed-unit-wait',
    files('test_unit_wait.c', '../../../lib/systemd/api/unit_wait.c', '../../../lib/client/handle/cancel.c',
      '../../../lib/client/handle/process.c'),
    include_directories: [inc_public, inc_lib, inc_tests],
    link_with: [lib_base, lib_test_support],
    dependencies: [dep_criterion, dep_raft, dep_threads]),
  suite: 'unit')
