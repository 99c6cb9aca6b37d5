# SPDX-License-Identifier: Apache-2.0
foreach name : ['account', 'channel', 'invite', 'join', 'op', 'protocol', 'query', 'request',
  'surge', 'update']
  test('unit-request-' + name,
    executable('test-request-' + name, files('test_' + name + '.c'),
      include_directories: [inc_public, inc_lib, inc_tests],
      link_with: [lib_request, lib_rpc, lib_units, lib_os, lib_record, lib_store, lib_base, lib_test_support],
      dependencies: [dep_criterion, dep_threads, dep_openssl]),
    suite: 'unit')
endforeach
