# SPDX-License-Identifier: Apache-2.0
foreach name : ['identity', 'keyring', 'loss', 'meet', 'on_behalf', 'peers', 'peers_keys', 'peers_known',
  'peers_quality', 'refusals', 'server', 'server_in', 'server_input']
  test('unit-net-' + name.replace('_', '-'),
    executable('test-net-' + name,
      files('test_' + name + '.c') + (name.startswith('peers') ? files('trio.c') : []) + (name.startswith('server') ? files('doors.c') : []),
      kwargs: member_args),
    suite: 'unit', timeout: 120)
endforeach
test('unit-net-clients',
  executable('test-net-clients', files('test_clients.c'),
    link_whole: fixtures['feed'],
    include_directories: [inc_public, inc_lib, inc_tests, include_directories('../../store/watch')],
    link_with: member_libs, dependencies: member_deps),
  suite: 'unit')
