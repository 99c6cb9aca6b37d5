# SPDX-License-Identifier: Apache-2.0
# These use libblixard-sim as a program does.
test('unit-testing',
  executable('test-testing', files('test_testcluster.c'),
    include_directories: inc_tests, link_with: lib_test_support,
    dependencies: [dep_blixard_sim, dep_criterion, dep_threads]),
  suite: 'unit', timeout: 120)
