# SPDX-License-Identifier: Apache-2.0
# Each binding adds ['--', NAME, COMMAND...], and what must be built for it: see README.md.
interpreters = []
interpreter_depends = []

test('bindings-conformance', find_program('conformance.py'),
  args: [blixard_exe, link_blixard, interpreters], depends: interpreter_depends,
  suite: 'bindings', is_parallel: false, timeout: 120)
