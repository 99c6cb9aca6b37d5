# SPDX-License-Identifier: Apache-2.0
test('plan-lifecycle-oracle', executable('plan-lifecycle-oracle', files('oracle.c'), kwargs: member_args),
  suite: 'unit')
