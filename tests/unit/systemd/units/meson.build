# SPDX-License-Identifier: Apache-2.0
foreach name : ['allow_check', 'allow_list', 'allow_rules', 'allow_user', 'list_choice', 'once', 'parts',
    'parts_volume', 'presence', 'unit_address', 'unit_allow', 'unit_bus', 'unit_cause', 'unit_dirs', 'unit_gater',
    'unit_ping', 'dpkg', 'unit_processes', 'reload_proof']
  test('unit-sys-' + name,
    executable('test-sys-' + name, files('test_' + name + '.c', name == 'unit_cause' ? 'test_unit_fence_agent.c' : []),
      include_directories: [inc_public, inc_lib, inc_tests],
      link_args: name == 'once' ? ['-Wl,--wrap=renameat'] : [],
      link_with: [lib_units, lib_os, lib_record, lib_store, lib_base, lib_test_support],
      dependencies: [dep_criterion, dep_jansson, dep_systemd, dep_uv, dep_openssl, dep_threads]),
    suite: 'unit', timeout: 120)
endforeach
subdir('guard')
