# SPDX-License-Identifier: Apache-2.0
# Counts what a put costs. The bounds are for the usual optimisation.
cost_puts = executable('cost-puts', files('puts.c', '../support/port.c'),
  include_directories: inc_tests, dependencies: [dep_blixard, dep_threads])
if get_option('optimization') == '2'
  test('cost', find_program('cost.py'), args: cost_puts, suite: 'cost', is_parallel: false, timeout: 240)
  if with_cli
    cost_site = executable('cost-site', files('site.c', '../support/port.c'),
      include_directories: [inc_public, inc_lib, inc_tests], link_with: blixard_layers + [lib_ops],
      dependencies: ops_deps + [dep_raft, dep_uv, dep_systemd])
    test('cost-doctor', find_program('doctor.py'), args: [blixard_exe, cost_site],
      suite: ['cost', 'all'], timeout: 240)
    cost_page = executable('cost-page', files('page.c'), link_args: '-Wl,--wrap=recv',
      include_directories: [inc_public, inc_lib], link_with: blixard_layers + [lib_ops],
      dependencies: ops_deps + [dep_raft, dep_uv, dep_systemd])
    test('cost-page', find_program('doctor.py'), args: [blixard_exe, cost_site, '--page', cost_page],
      suite: ['cost', 'all'], timeout: 240)
    if dep_systemd.found()
      test('cost-idle', find_program('idle.py'), args: [blixard_exe, cost_site], suite: 'cost', timeout: 120)
    endif
  endif
endif
