# SPDX-License-Identifier: Apache-2.0
foreach name, extra : {'effort': [], 'guards': [], 'json': [], 'mark': [], 'path': [], 'pattern_below': [], 'tree': ['oracle.c'],
  'tree_build': ['oracle.c'], 'txn': [], 'txn_split': ['test_slots.c'],
  'txn_move': [], 'txn_model': ['oracle.c']}
  test('unit-store-' + name.replace('_', '-'),
    executable('test-store-' + name.replace('_', '-'), files('test_' + name + '.c', extra),
      link_with: [lib_store, lib_base, lib_test_support], kwargs: pure_args),
    suite: 'unit', timeout: 120)
endforeach
