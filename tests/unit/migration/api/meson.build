# SPDX-License-Identifier: Apache-2.0
foreach name, extra : {'deployment': [], 'place-model': ['../scheduler/churn.c'], 'reserve': []}
  test('unit-kit-' + name,
    executable('test-kit-' + name, files('test_' + name.underscorify() + '.c', extra),
      link_whole: fixtures['one'],
      include_directories: [inc_public, inc_lib, inc_tests,
        include_directories('../../client/api', '../scheduler')],
      link_with: member_libs, dependencies: member_deps),
    suite: 'unit', timeout: 120)
endforeach

test('unit-verdict', executable('test-verdict', files('test_verdict.c'), kwargs: member_args), suite: 'unit')
