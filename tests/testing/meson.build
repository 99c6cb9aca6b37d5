# SPDX-License-Identifier: Apache-2.0
# These use libblixard-sim as a program does.
test('unit-testing',
  executable('test-testing', files('test_await.c', 'test_comeback.c', 'test_removal.c', 'test_successor.c',
    'test_outcomes.c', 'test_service_wait.c',
      'test_sim.c', 'test_testcluster.c', 'test_workload.c', 'test_workload_copies.c', 'rig.c'),
    include_directories: inc_tests, link_with: lib_test_support,
    dependencies: [dep_blixard_sim, dep_criterion, dep_jansson, dep_threads]),
  suite: 'unit', timeout: 120)
foreach name : ['contention', 'driver', 'initial', 'latency', 'load', 'lock', 'loop', 'stop', 'outage',
                'patience', 'quiet', 'silent']
  program = executable('test-' + name, files('rig.c', 'test_' + name + '.c'),
    include_directories: inc_tests, link_with: lib_test_support,
    dependencies: [dep_blixard_sim, dep_criterion, dep_jansson, dep_threads])
  test('unit-' + name, program, suite: 'unit', timeout: 120)
  if name == 'driver'
    test('unit-driver-1500', program, env: {'BLX_TEST_SCALE': '10'}, suite: ['unit', 'all'], timeout: 600)
  endif
endforeach
test('unit-full-disk',
  executable('test-full-disk', files('rig.c', 'test_full_disk.c'),
    include_directories: [inc_tests, inc_lib], link_with: lib_test_support,
    dependencies: [dep_blixard_sim, dep_criterion, dep_jansson, dep_threads]),
  suite: 'unit', timeout: 120)
# libblixard-sim lacks blx_member_leave(), so this has its own copy of the steps, as libblixard-ops has.
test('unit-leave',
  executable('test-leave', files('rig.c', 'test_leave.c'), objects: lib_kit.extract_objects('leave.c'),
    include_directories: [inc_tests, inc_lib], link_with: [lib_test_support, lib_base],
    dependencies: [dep_blixard_sim, dep_criterion, dep_jansson, dep_threads]),
  suite: 'unit', timeout: 120)
if with_examples and get_option('b_sanitize') == 'none'
  test('example-testcluster', examples['testcluster'], suite: 'sim')
  test('example-fencing', find_program('examples.sh'), args: examples['fencing'], suite: 'sim',
    timeout: 120)
endif
subdir('overlap')
