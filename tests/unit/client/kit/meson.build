# SPDX-License-Identifier: Apache-2.0
# Against one member in the same process.
foreach name : ['await', 'cache', 'config', 'held', 'lock', 'ready', 'record', 'shard', 'trigger']
  test('unit-kit-' + name,
    executable('test-kit-' + name,
      files('test_' + name + '.c'),
      link_whole: fixtures['one'],
      include_directories: [inc_public, inc_lib, inc_tests, include_directories('../api')],
      link_with: member_libs,
      dependencies: [dep_criterion, dep_raft, dep_uv, dep_sqlite, dep_jansson, dep_threads]),
    suite: 'unit', timeout: 120)
endforeach
