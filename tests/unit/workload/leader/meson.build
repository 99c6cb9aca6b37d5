# SPDX-License-Identifier: Apache-2.0
test('unit-plan-health',
  executable('test-plan-health', files('test_health.c'), kwargs: member_args),
  suite: 'unit')
test('unit-plan-scene',
  executable('test-plan-scene', files('test_scene.c', 'churn.c'), kwargs: scheduler_args),
  suite: 'unit', timeout: 120)
foreach name : ['agent', 'attested', 'boot', 'failover', 'job_guard', 'moves', 'power', 'table', 'told', 'waits']
  test('unit-plan-' + name,
    executable('test-plan-' + name, files('test_' + name + '.c'), kwargs: scheduler_args),
    suite: 'unit', timeout: 120)
endforeach
