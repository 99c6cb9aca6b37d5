# SPDX-License-Identifier: Apache-2.0

# Each name is a program test_<name>.c; then what else it is made of.
machine_tests = {
  'access': ['test_access_change.c', 'test_access_effects.c'],
  'callers': ['drive.c'],
  'clock': [],
  'command': [],
  'image': [],
  'keeps': [],
  'machine': ['test_machine_v1.c'],
  'openings': [],
  'quota': [],
  'replies': [],
  'restore': ['drive.c'],
  'rights': ['test_lease_rights.c'],
  'rules': [],
  'sessions': [],
  'shard_map': ['test_machine_batch.c', 'test_machine_commit.c',
    'test_machine_move.c', 'test_merge.c', 'groups.c',
    'test_catalog.c', 'test_services.c', 'test_claims.c', 'test_region.c'],
  'subjects': [],
}
if get_option('b_sanitize') == 'thread'
  machine_tests = {'machine': machine_tests['machine']} # the others run in one thread
endif
foreach name, extra : machine_tests
  test('unit-machine-' + name,
    executable('test-machine-' + name, files('test_' + name + '.c', extra),
      link_with: [fixtures['entries'], lib_machine, lib_record, lib_store, lib_base, lib_test_support],
      kwargs: pure_args),
    suite: 'unit', timeout: 120)
endforeach
