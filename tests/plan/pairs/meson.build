# SPDX-License-Identifier: Apache-2.0
# Pairs of the operator's verbs on VMs, data, colocations and jobs; pairs.c has the arguments.
plan_pairs = executable('plan-pairs', files('pairs.c', 'verbs.c', '../jobs.c'),
  link_whole: plan_fleet + [plan_cluster], link_args: oracle_link_args, kwargs: member_args)
test('plan-pairs', plan_pairs,
  args: ['vm:migrate-b:restart', 'vm:migrate-b:drain-b', 'vm:start:stop', 'data:migrate-b:abort',
    'data:drain-a:stop', 'colocation:migrate-b:stop-side', 'colocation:evict-a:maintain-b', 'job:run:drain-a',
    'job:run:stop'],
  suite: 'unit', timeout: 120)
test('plan-pairs-all', plan_pairs, args: ['*:*:*'], suite: ['sim', 'all'], timeout: 3600)
test('plan-pairs-sharded', plan_pairs, args: ['--sharded', '*:*:*'], suite: ['sim', 'all'], timeout: 3600)
