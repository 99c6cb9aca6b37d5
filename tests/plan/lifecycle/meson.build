# SPDX-License-Identifier: Apache-2.0
# All short sequences of events on the state machine of a host; search.c has the arguments.
plan_lifecycle = executable('plan-lifecycle', files('search.c', 'world.c'),
  link_args: '-Wl,--wrap=blx__transition_of', kwargs: member_args)
test('plan-lifecycle', plan_lifecycle, args: ['3', '4'], suite: 'unit', timeout: 120)
test('plan-lifecycle-long', plan_lifecycle, args: ['4', '4'], suite: ['sim', 'all'], timeout: 1200)
foreach fault : ['no-kill', 'no-note', 'no-restart', 'no-hang', 'no-upgrade', 'no-check', 'no-binding',
    'no-order', 'no-numbers']
  test('plan-lifecycle-' + fault, plan_lifecycle, args: ['3', '2', fault], suite: 'unit', timeout: 120)
endforeach
