# SPDX-License-Identifier: Apache-2.0

# Each name is a program test_<name>.c; then what else it is made of.
machine_tests = {
  'access': ['entries.c'],
  'callers': ['drive.c'],
  'clock': ['entries.c'],
  'command': ['entries.c'],
  'image': ['entries.c'],
  'keeps': ['entries.c'],
  'machine': ['entries.c', 'test_machine_v1.c'],
  'openings': [],
  'quota': ['entries.c'],
  'replies': ['entries.c'],
  'restore': ['drive.c'],
  'rights': [],
  'rules': [],
  'sessions': ['entries.c'],
  'shard_map': ['test_machine_commit.c', 'test_machine_move.c', 'test_merge.c', 'groups.c',
    'test_catalog.c', 'test_services.c', 'test_claims.c', 'test_region.c', 'entries.c'],
  'subjects': ['entries.c'],
}
if get_option('b_sanitize') == 'thread'
  machine_tests = {'machine': machine_tests['machine']} # the others run in one thread
endif
foreach name, extra : machine_tests
  test('unit-machine-' + name,
    executable('test-machine-' + name, files('test_' + name + '.c', extra),
      include_directories: [inc_public, inc_lib, inc_tests],
      link_with: [lib_machine, lib_record, lib_store, lib_base, lib_test_support],
      dependencies: [dep_criterion, dep_jansson, dep_threads]),
    suite: 'unit', timeout: 120)
endforeach
