# SPDX-License-Identifier: Apache-2.0
foreach name : ['countdown', 'hold', 'kill', 'limit', 'proof', 'reset', 'start_permit']
  test('unit-sys-guard-' + name,
    executable('test-sys-guard-' + name, files('test_' + name + '.c'),
      include_directories: [inc_public, inc_lib, inc_tests],
      link_with: [lib_units, lib_os, lib_record, lib_store, lib_base, lib_test_support],
      dependencies: [dep_criterion, dep_jansson, dep_systemd, dep_uv, dep_openssl, dep_threads]),
    suite: 'unit', timeout: 120)
endforeach
# The test replaces the system calls of the watchdog, so that no device is ever opened.
test('unit-sys-guard-watchdog',
  executable('test-sys-guard-watchdog', files('test_watchdog.c'),
    include_directories: [inc_public, inc_lib, inc_tests],
    link_with: [lib_os, lib_base, lib_test_support],
    dependencies: [dep_criterion, dep_uv, dep_openssl, dep_threads]),
  suite: 'unit')
