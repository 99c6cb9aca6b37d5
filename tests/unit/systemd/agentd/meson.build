# SPDX-License-Identifier: Apache-2.0
foreach name : ['message', 'session']
  test('unit-agentd-' + name,
    executable('test-agentd-' + name, files('test_' + name + '.c'),
      include_directories: [inc_public, inc_lib, inc_tests],
      link_with: [lib_agentd, lib_rpc, lib_units, lib_os, lib_record, lib_store, lib_base, lib_test_support],
      link_args: name == 'session' ? ['-Wl,--wrap=blx__conn_welcome,--wrap=blx__agentd_session_begin'] : [],
      dependencies: [dep_criterion, dep_systemd, dep_uv, dep_jansson, dep_threads]),
    suite: 'unit', timeout: 120)
endforeach
