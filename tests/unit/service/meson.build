# SPDX-License-Identifier: Apache-2.0
foreach name : ['definition', 'job', 'secret', 'service', 'vm'] + (dep_systemd.found() ? ['mixed'] : [])
  test('unit-kit-' + name,
    executable('test-kit-' + name, files('test_' + name + '.c'), link_whole: fixtures['one'],
      include_directories: [inc_public, inc_lib, inc_tests, include_directories('../client/api')],
      link_with: member_libs, dependencies: member_deps),
    suite: 'unit', timeout: 120)
endforeach
