# SPDX-License-Identifier: Apache-2.0
test('unit-member-programs', executable('test-member-programs', files('test_programs.c'), kwargs: member_args),
  suite: 'unit')
test('unit-member-kept-stamps', executable('test-member-kept-stamps', files('test_kept_stamps.c'), kwargs: member_args),
  suite: 'unit')
