# SPDX-License-Identifier: Apache-2.0
docs_python = find_program('python3')
test('docs-verbs', docs_python, args: [files('verbs.py'), meson.project_source_root(), blixard_exe],
  suite: 'docs')
