# SPDX-License-Identifier: Apache-2.0
# Members whose host, clock, names or operator go wrong.
foreach name : [
  'descriptors',
  'lease_checkpoints',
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
