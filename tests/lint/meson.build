# SPDX-License-Identifier: Apache-2.0
# Some sources of the command include files that its build generates.
test('lint', find_program('../../scripts/lint'), args: ['--build', meson.project_build_root()],
  depends: with_cli ? blixard_exe : [], suite: 'lint', timeout: 900)
test('lint-itself', python3, args: [files('test_lint.py'), meson.project_source_root()], suite: 'lint',
  timeout: 180)
