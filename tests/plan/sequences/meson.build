# SPDX-License-Identifier: Apache-2.0
# All short sequences of events on a deployment; search.c has the arguments.
sequences_link_args = []
foreach function : ['blx_get_consistent', 'blx_put_if_absent', 'blx_cas_revision',
    'blx_value_data', 'blx_value_len',
    'blx_value_revision', 'blx_value_free', 'blx__rollout_check', 'blx__rollout_roles', 'blx__rollout_rank',
    'blx__rollout_judge', 'blx__failures_leave', 'blx__failures_are_kept']
  sequences_link_args += '-Wl,--wrap=' + function
endforeach
plan_sequences = executable('plan-sequences', files('judge.c', 'mutate.c', 'search.c', 'world.c'),
  link_args: sequences_link_args, kwargs: member_args)
test('plan-sequences', plan_sequences, args: ['3', '0', 'full,canary,all-canaries,each-node,mixed'],
  suite: 'unit', timeout: 120)
test('plan-sequences-early', plan_sequences, args: ['2', '1'], suite: 'unit', timeout: 120)
test('plan-sequences-long', plan_sequences, args: ['4', '0'], suite: ['sim', 'all'], timeout: 1200)
test('plan-sequences-long-early', plan_sequences, args: ['3', '2'], suite: ['sim', 'all'], timeout: 1200)
foreach fault, config : {'takes-over': 'all-canaries', 'no-promotion': 'canary', 'keeps-broken': 'full',
    'sticks': 'plain', 'first-node': 'plain'}
  test('plan-sequences-' + fault, plan_sequences, args: ['3', '1', config, fault], suite: 'unit', timeout: 120)
endforeach
