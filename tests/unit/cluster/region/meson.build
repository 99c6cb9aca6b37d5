# SPDX-License-Identifier: Apache-2.0
test('unit-region-braid',
  executable('test-region-braid', files('test_braid.c'),
    link_with: [lib_region, lib_watch, lib_machine, lib_record, lib_store, lib_base, lib_test_support],
    kwargs: pure_args),
  suite: 'unit', timeout: 120)
test('unit-region-fork',
  executable('test-region-fork', files('test_fork.c'),
    link_with: [lib_machine, lib_record, lib_store, lib_base, lib_test_support], kwargs: pure_args),
  suite: 'unit', timeout: 120)
test('unit-region-chain',
  executable('test-region-chain', files('test_chain.c'),
    link_with: [lib_region, lib_machine, lib_record, lib_store, lib_base, lib_test_support],
    kwargs: pure_args),
  suite: 'unit')
