# SPDX-License-Identifier: Apache-2.0
foreach name : ['read', 'record', 'recover', 'replay', 'scavenge', 'wal', 'space', 'crash']
  test('unit-wal-' + name,
    executable('test-wal-' + name, files('test_' + name + '.c'),
      link_whole: fixtures['wal'],
      include_directories: [inc_public, inc_lib, inc_tests],
      link_with: [lib_sim, lib_wal, lib_base, lib_test_support],
      dependencies: [dep_criterion, dep_threads]),
    suite: 'unit', timeout: 120)
endforeach
