# SPDX-License-Identifier: Apache-2.0
# Members whose host, clock, names or operator go wrong.
foreach name : [
  'descriptors',
  'lost_dir',
  'majority',
  'names',
  'new_addresses',
  'revocation_list',
  'wrong_clock',
]
  test('live-' + name, find_program(name + '.sh'), env: live_env, depends: blixard_exe,
    suite: 'live', timeout: 300)
endforeach
# Its steps must fit into the 11 s of a lease.
test('live-lease_checkpoints', find_program('lease_checkpoints.sh'), env: live_env,
  depends: blixard_exe, suite: ['live', 'all'], is_parallel: false, timeout: 300)
