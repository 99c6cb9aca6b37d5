# SPDX-License-Identifier: Apache-2.0
test('unit-plan-place',
  executable('test-plan-place', files('test_place.c'),
    include_directories: [inc_public, inc_lib, inc_tests],
    link_with: [lib_scheduler, lib_placement, lib_plan, lib_machine, lib_record, lib_store, lib_base,
      lib_test_support],
    dependencies: [dep_criterion, dep_jansson, dep_threads]),
  suite: 'unit')
