# SPDX-License-Identifier: Apache-2.0
foreach name : ['agent', 'agent_address', 'agent_found', 'agent_inherited', 'agent_list', 'agent_probe', 'crash', 'host_engines', 'hosts', 'lease_fault',
                'lease_length', 'shutdown', 'vmm_socket']
  test('unit-host-' + name,
    executable('test-host-' + name, files('test_' + name + '.c'),
      link_whole: [fixtures['feed']] +
        (name.startswith('agent') or name in ['crash', 'shutdown'] ? [fixtures['fleet']] : []),
      include_directories: [inc_public, inc_lib, inc_tests, include_directories('../../store/watch')],
      link_args: name == 'agent_probe' ? ['-Wl,--wrap=blx__probe_begin'] : [],
      link_with: member_libs, dependencies: member_deps),
    suite: 'unit', timeout: 120)
endforeach
foreach name : ['boot', 'bound', 'data_steps', 'evidence', 'fence_limit', 'halt', 'owner', 'program_needs', 'redirect',
                'sources_file', 'taken_ports']
  test('unit-host-' + name, executable('test-host-' + name, files('test_' + name + '.c'), kwargs: member_args),
    suite: 'unit')
endforeach
test('unit-host-prober',
  executable('test-host-prober', files('test_prober.c'),
    c_args: '-DHAS_CURL=@0@'.format(dep_curl.found().to_int()), kwargs: member_args),
  suite: 'unit', timeout: 120)
