# SPDX-License-Identifier: Apache-2.0
# Each binding adds ['--', NAME, COMMAND...], and what must be built for it: see README.md.
interpreters = []
interpreter_depends = []

foreach mode : ['blocking', 'asyncio']
  interpreters += ['--', 'python-' + mode, python3.full_path(), files('interpreter.py'), python_wheel,
    mode]
endforeach
test('bindings-python', python3, args: [files('test_python.py'), python_wheel, link_blixard],
  depends: link_blixard_client, suite: 'bindings', timeout: 120)
if with_sim
  test('bindings-python-testing', python3,
    args: [files('test_python_testing.py'), python_wheel, link_blixard], depends: lib_blixard_sim,
    suite: 'bindings', timeout: 120)
endif
test('bindings-python-types', find_program('types.sh'),
  args: [python_wheel, meson.project_source_root()], suite: 'bindings', timeout: 120)

test('bindings-conformance', find_program('conformance.py'),
  args: [blixard_exe, link_blixard, interpreters], depends: interpreter_depends,
  suite: 'bindings', is_parallel: false, timeout: 120)
