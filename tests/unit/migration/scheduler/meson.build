# SPDX-License-Identifier: Apache-2.0
test('unit-plan-health',
  executable('test-plan-health', files('test_health.c'),
    include_directories: [inc_public, inc_lib, inc_tests],
    link_with: member_libs,
    dependencies: member_deps),
  suite: 'unit')
test('unit-plan-scene',
  executable('test-plan-scene', files('test_scene.c', 'churn.c'),
    include_directories: [inc_public, inc_lib, inc_tests],
    link_with: [lib_scheduler, lib_placement, lib_plan, lib_machine, lib_record, lib_store, lib_base,
      lib_test_support],
    dependencies: [dep_criterion, dep_jansson, dep_threads]),
  suite: 'unit', timeout: 120)
foreach name : ['agent', 'failover', 'job_guard', 'moves', 'told']
  test('unit-plan-' + name,
    executable('test-plan-' + name, files('test_' + name + '.c'),
      include_directories: [inc_public, inc_lib, inc_tests],
      link_with: [lib_scheduler, lib_placement, lib_plan, lib_machine, lib_record, lib_store, lib_base,
        lib_test_support],
      dependencies: [dep_criterion, dep_jansson, dep_threads]),
    suite: 'unit', timeout: 120)
endforeach
