# SPDX-License-Identifier: Apache-2.0
foreach name : ['bundle', 'fold', 'found', 'salvage']
  test('unit-offline-' + name,
    executable('test-offline-' + name, files('test_' + name + '.c'), kwargs: member_args),
    suite: 'unit', timeout: 120)
endforeach
