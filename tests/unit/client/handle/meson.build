# SPDX-License-Identifier: Apache-2.0
foreach name : ['addresses', 'session', 'cancel', 'enrolled', 'join', 'op', 'remote', 'remote_search', 'secure']
  test('unit-client-' + name,
    executable('test-client-' + name, files('test_' + name + '.c'),
      include_directories: [inc_public, inc_lib, inc_tests],
      link_with: member_libs,
      dependencies: [dep_criterion, dep_raft, dep_uv, dep_sqlite, dep_jansson, dep_openssl, dep_threads]),
    suite: 'unit')
endforeach
