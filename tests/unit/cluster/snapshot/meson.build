# SPDX-License-Identifier: Apache-2.0
snapshot_fixture = static_library('blx-test-snapshot', files('images.c', 'saved.c'),
  include_directories: [inc_public, inc_lib, inc_tests], dependencies: [dep_criterion, dep_sqlite])
foreach name : ['damage', 'db', 'dir', 'faults', 'load', 'manifest', 'memory', 'pieces', 'snapshot']
  test('unit-snapshot-' + name,
    executable('test-snapshot-' + name, files('test_' + name + '.c'),
      include_directories: [inc_public, inc_lib, inc_tests],
      link_with: [snapshot_fixture, lib_sql, lib_snapshot, lib_machine, lib_request, lib_units, lib_os,
        lib_record, lib_store,
        lib_base, lib_test_support],
      dependencies: [dep_criterion, dep_sqlite, dep_uv, dep_threads]),
    suite: 'unit', timeout: 120)
endforeach
