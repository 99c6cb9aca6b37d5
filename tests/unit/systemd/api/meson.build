# SPDX-License-Identifier: Apache-2.0
test('unit-embed-unit-wait',
  executable('test-embed-unit-wait',
    files('test_unit_wait.c', '../../../../lib/systemd/api/unit_wait.c', '../../../../lib/core/os/cancel.c',
      '../../../../lib/core/os/process.c'),
    include_directories: [inc_public, inc_lib, inc_tests],
    link_with: [lib_record, lib_base, lib_test_support],
    dependencies: [dep_criterion, dep_raft, dep_threads]),
  suite: 'unit')
