# SPDX-License-Identifier: Apache-2.0
# The verbs of services, as an operator types them.
foreach name : ['definitions', 'periodic', 'release', 'stale']
  test('live-verbs-' + name, find_program(name + '.sh'), env: live_env, depends: blixard_exe,
    suite: 'live', timeout: 240)
endforeach
