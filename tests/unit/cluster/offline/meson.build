# SPDX-License-Identifier: Apache-2.0
foreach name : ['bundle', 'fold', 'found', 'salvage']
  test('unit-offline-' + name,
    executable('test-offline-' + name, files('test_' + name + '.c'),
      include_directories: [inc_public, inc_lib, inc_tests],
      link_with: member_libs, dependencies: member_deps),
    suite: 'unit', timeout: 120)
endforeach
