# SPDX-License-Identifier: Apache-2.0
foreach name : ['agentd', 'backup', 'first_start', 'founding', 'life', 'no_wait', 'offline', 'probe', 'rotation',
  'signals']
  test('unit-embed-' + name,
    executable('test-embed-' + name, files('test_' + name + '.c'), kwargs: one_args),
    suite: 'unit', timeout: 120)
endforeach
