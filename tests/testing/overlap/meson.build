# SPDX-License-Identifier: Apache-2.0
# Pairs of the operator's verbs; pairs.c has the arguments.
overlap_pairs = executable('overlap-pairs', files('pairs.c', 'site.c', 'verbs.c'),
  dependencies: [dep_blixard_sim, dep_jansson, dep_threads])
test('overlap-pairs', overlap_pairs,
  args: ['migrate-n2:drain-n2', 'migrate-n2:maintain-n2', 'drain-n1:undrain-n1', 'drain-n1:restore-n1',
    'reassign:evict-n2'],
  suite: 'unit', timeout: 120)
test('overlap-pairs-all', overlap_pairs, args: ['*:*'], suite: ['sim', 'all'], timeout: 3600)
