# SPDX-License-Identifier: Apache-2.0
# The judge of docs/operate/failover.md. live-site, of ../debian, has all of its events.
test('live-judge-itself', find_program('test_rules.py'), suite: 'live')
test('live-judge-observer', find_program('test_observe.py'), suite: 'live')
if dep_dns.found() and dep_http.found() and dep_mnl.found()
  test('live-judge', find_program('faults.sh'),
    env: {'BLIXARD': blixard_exe.full_path(), 'AGENTD': agentd_exe.full_path()},
    depends: [blixard_exe, agentd_exe], suite: ['live', 'all'], timeout: 300)
endif
