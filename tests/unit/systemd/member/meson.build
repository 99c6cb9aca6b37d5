# SPDX-License-Identifier: Apache-2.0
test('unit-member-programs', executable('test-member-programs', files('test_programs.c'), kwargs: member_args),
  suite: 'unit')
