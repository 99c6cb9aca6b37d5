# SPDX-License-Identifier: Apache-2.0
rpc_talk = static_library('blx-test-rpc', files('talk.c'),
  include_directories: [inc_public, inc_lib, inc_tests], dependencies: [dep_criterion])
foreach name : ['conn', 'conn_proof', 'frame', 'hello', 'inbox', 'outbox']
  test('unit-rpc-' + name,
    executable('test-rpc-' + name, files('test_' + name + '.c'),
      include_directories: [inc_public, inc_lib, inc_tests],
      link_with: [rpc_talk, lib_rpc, lib_units, lib_os, lib_record, lib_base, lib_test_support],
      dependencies: [dep_criterion, dep_systemd, dep_uv, dep_openssl, dep_threads]),
    suite: 'unit')
endforeach
