# SPDX-License-Identifier: Apache-2.0
# Against one member in the same process.
foreach name : ['await', 'cache', 'config', 'held', 'lock', 'ready', 'record', 'shard', 'trigger']
  test('unit-kit-' + name,
    executable('test-kit-' + name, files('test_' + name + '.c'), kwargs: one_args),
    suite: 'unit', timeout: 120)
endforeach
