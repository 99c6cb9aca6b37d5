# SPDX-License-Identifier: Apache-2.0
foreach name, extra : {
  'channels': ['store.c'],
  'functions': [], 'list': [], 'permit': ['store.c'], 'queries': ['store.c'], 'turns': [],
  'watches': ['store.c']}
  test('unit-serve-' + name,
    executable('test-serve-' + name, files('test_' + name + '.c', extra),
      include_directories: [inc_public, inc_lib, inc_tests],
      link_with: member_libs, dependencies: member_deps),
    suite: 'unit', timeout: 120)
endforeach
