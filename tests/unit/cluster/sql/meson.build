# SPDX-License-Identifier: Apache-2.0
test('unit-snapshot-query',
  executable('test-snapshot-query', files('test_query.c'),
    include_directories: [inc_public, inc_lib, inc_tests, include_directories('../snapshot')],
    link_with: [snapshot_fixture] + member_libs, dependencies: member_deps),
  suite: 'unit', timeout: 120)
