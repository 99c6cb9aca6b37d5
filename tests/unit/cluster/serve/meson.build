# SPDX-License-Identifier: Apache-2.0
foreach name : ['channels', 'functions', 'list', 'permit', 'queries', 'turns', 'watches']
  test('unit-serve-' + name,
    executable('test-serve-' + name, files('test_' + name + '.c', name == 'permit' ? 'test_all_rights.c' : []),
      link_whole: name in ['functions', 'list', 'turns'] ? [] : fixtures['serve'], kwargs: member_args),
    suite: 'unit', timeout: 120)
endforeach
