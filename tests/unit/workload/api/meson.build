# SPDX-License-Identifier: Apache-2.0
foreach name, extra : {'deployment': [], 'place-model': ['../leader/churn.c'], 'reserve': []}
  test('unit-kit-' + name,
    executable('test-kit-' + name, files('test_' + name.underscorify() + '.c', extra),
      link_whole: fixtures['one'],
      include_directories: [inc_public, inc_lib, inc_tests,
        include_directories('../../client/api', '../leader')],
      link_with: member_libs, dependencies: member_deps),
    suite: 'unit', timeout: 120)
endforeach

test('unit-verdict', executable('test-verdict', files('test_verdict.c'), kwargs: member_args), suite: 'unit')

foreach name : ['data', 'definition', 'job', 'kinds', 'secret', 'service', 'vm'] + (dep_systemd.found() ? ['mixed'] : [])
  test('unit-kit-' + name,
    executable('test-kit-' + name, files('test_' + name + '.c'), kwargs: one_args),
    suite: 'unit', timeout: 120)
endforeach

if with_cli and dep_systemd.found() and dep_archive.found()
  test('unit-kit-program',
    executable('test-kit-program', files('test_program.c'), link_args: '-Wl,--wrap=blx__relay_open',
      kwargs: one_args),
    env: {'BLIXARD_HELPER': helper_exe.full_path()}, depends: helper_exe, suite: 'unit', timeout: 120)
endif
