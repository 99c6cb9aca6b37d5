# SPDX-License-Identifier: Apache-2.0
foreach name : ['denials', 'dropped', 'groups', 'history', 'index', 'leases', 'shape', 'stream', 'views']
  test('unit-watch-' + name,
    executable('test-watch-' + name, files('test_' + name + '.c'), link_whole: fixtures['feed'],
      link_with: [lib_watch, lib_machine, lib_record, lib_store, lib_base, lib_test_support],
      kwargs: pure_args),
    suite: 'unit', timeout: 120)
endforeach
test('unit-watch-gaps',
  executable('test-watch-gaps', files('test_gaps.c', '../machine/groups.c'),
    link_whole: fixtures['entries'],
    link_with: [lib_watch, lib_machine, lib_record, lib_store, lib_base, lib_test_support],
    kwargs: pure_args),
  suite: 'unit', timeout: 120)
