# SPDX-License-Identifier: Apache-2.0
test('unit-plan-place',
  executable('test-plan-place', files('test_place.c'), kwargs: scheduler_args),
  suite: 'unit')
