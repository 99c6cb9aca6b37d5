# SPDX-License-Identifier: Apache-2.0
foreach name : ['apply', 'blackbox', 'confined', 'findings', 'recovery', 'http_tokens', 'import_file', 'plan', 'txn_file',
  'config', 'notify', 'start_limit', 'trim', 'utc', 'pager', 'panels', 'scrape', 'timeline'] + (dep_dns.found() ? ['dns_answer'] : [])
  test('unit-ops-' + name,
    executable('test-ops-' + name, files('test_' + name + '.c'),
      include_directories: [inc_lib, inc_tests],
      dependencies: [dep_blixard, ops_deps, dep_criterion],
      link_args: name == 'http_tokens' ? ['-Wl,--wrap=poll'] : [],
      link_with: [lib_ops, lib_base, lib_test_support]),
    suite: 'unit')
endforeach

test('unit-ops-calls',
  executable('test-ops-calls', files('test_calls.c'),
    include_directories: [inc_public, inc_lib, inc_tests],
    dependencies: [member_deps, ops_deps, dep_criterion],
    link_whole: fixtures['one'], link_with: [lib_ops] + member_libs),
  suite: 'unit', timeout: 120)

test('unit-ops-dns_names',
  executable('test-ops-dns_names', files('test_dns_names.c'),
    include_directories: [inc_public, inc_lib, inc_tests],
    dependencies: [member_deps, ops_deps, dep_criterion],
    link_whole: fixtures['one'], link_with: [lib_ops] + member_libs),
  suite: 'unit', timeout: 120)

test('unit-ops-vm',
  executable('test-ops-vm', files('test_vm.c'),
    include_directories: [inc_public, inc_lib, inc_tests],
    dependencies: [member_deps, ops_deps, dep_criterion],
    link_args: ['-Wl,--wrap=blx_vm_inspect,--wrap=blx_service_can_run,--wrap=blx_place_model_read_for'],
    link_whole: fixtures['one'], link_with: [lib_ops] + member_libs),
  suite: 'unit', timeout: 120)

test('unit-ops-console',
  executable('test-ops-console', files('test_console.c'),
    include_directories: [inc_public, inc_lib, inc_tests],
    dependencies: [member_deps, ops_deps, dep_criterion],
    link_args: ['-Wl,--wrap=blx_channel_read,--wrap=blx_channel_write'],
    link_with: [lib_ops] + member_libs),
  suite: 'unit')
