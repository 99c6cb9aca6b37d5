# SPDX-License-Identifier: Apache-2.0
test('unit-plan-shards',
  executable('test-plan-shards',
    files('test_leaving.c', 'test_pilot.c', 'test_prefer.c', 'test_shards.c', 'test_slots.c'),
    kwargs: scheduler_args),
  suite: 'unit', timeout: 120)
