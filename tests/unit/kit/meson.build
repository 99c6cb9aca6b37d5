# SPDX-License-Identifier: Apache-2.0
# Against one member in the same process.
foreach name : ['cache', 'config', 'definition', 'held', 'ready', 'record', 'reserve', 'service', 'shard',
  'trigger', 'vm']
  test('unit-kit-' + name,
    executable('test-kit-' + name,
      files('test_' + name + '.c'),
      link_whole: fixtures['one'],
      include_directories: [inc_public, inc_lib, inc_tests, include_directories('../api')],
      link_with: member_libs,
      dependencies: [dep_criterion, dep_raft, dep_uv, dep_sqlite, dep_jansson, dep_threads]),
    suite: 'unit', timeout: 120)
endforeach
test('unit-kit-place-model',
  executable('test-kit-place-model', files('test_place_model.c', '../plan/churn.c'),
    link_whole: fixtures['one'],
    include_directories: [inc_public, inc_lib, inc_tests, include_directories('../api', '../plan')],
    link_with: member_libs, dependencies: member_deps),
  suite: 'unit', timeout: 120)
