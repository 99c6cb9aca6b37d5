# SPDX-License-Identifier: Apache-2.0
docs_root = meson.project_source_root()
docs_examples = executable('docs-examples', files('examples.c'), reference_examples,
  include_directories: include_directories('../../examples/reference'),
  dependencies: [dep_blixard_ops, dep_threads])

test('docs-verbs', python3,
  args: [files('verbs.py'), docs_root, meson.project_build_root() / 'docs', blixard_exe],
  depends: made_manual, suite: 'docs')
test('docs-mistakes', python3, args: [files('mistakes.py'), docs_root], suite: 'docs', timeout: 120)
test('docs-advice', python3, args: [files('advice.py'), docs_root], suite: 'docs')
test('docs-leader', python3, args: [files('leader.py'), docs_root], suite: 'docs')
test('docs-lifecycle', python3, args: [files('lifecycle.py'), docs_root], suite: 'docs')
test('docs-templates', python3, args: [files('templates.py'), docs_root], suite: 'docs')
test('docs-functions', python3,
  args: [files('functions.py'), docs_root, api_json, docs_examples,
    with_sim ? lib_blixard_sim : link_blixard, link_blixard_ops],
  suite: 'docs', timeout: 120)
test('docs-pages', python3,
  args: [files('pages.py'), docs_root, api_json, meson.project_build_root() / 'docs', blixard_exe],
  depends: made_manual, suite: 'docs', timeout: 120)
test('docs-formats', python3, args: [files('formats.py'), docs_root, blixard_exe],
  suite: 'docs', timeout: 120)
test('docs-guide', python3,
  args: [files('guide.py', '../../docs/embed/guide.md'), meson.project_build_root()],
  depends: [blixard_exe, link_blixard], suite: 'docs', timeout: 120)
test('docs-readme', python3,
  args: [files('guide.py', '../../README.md'), meson.project_build_root()],
  depends: [blixard_exe, link_blixard], suite: 'docs', timeout: 120)
test('docs-limits', python3, args: [files('limits.py'), docs_root, link_blixard_client], suite: 'docs')
test('docs-schema', python3, args: [apply_schema, '--check'], suite: 'docs')
test('docs-benchmarks', python3, args: [files('../../bench/publish'), '--check'], suite: 'docs')
# The hosts boot the Debian that scripts/deps has installed.
if dep_systemd.found() and import('fs').is_dir(docs_root / 'build-tools' / 'debian')
  foreach name, arguments : {'recipes': [], 'recipes-upgrade': ['3565d22b']}
    test('docs-' + name, find_program('recipes.sh'), args: arguments,
      env: {'BLIXARD': blixard_exe.full_path(), 'AGENTD': agentd_exe.full_path()},
      depends: [blixard_exe, agentd_exe], suite: ['live', 'all'], timeout: 1200)
  endforeach
  test('docs-tutorial', find_program('tutorial.sh'), args: '12s', env: fresh_env,
    depends: [blixard_exe, agentd_exe, helper_exe], suite: 'live', timeout: 900)
  foreach name, arguments : {'restore': [], 'restore-lists': ['lists']}
    test('docs-' + name, find_program('restore.sh'), args: arguments, env: fresh_env,
      depends: [blixard_exe, agentd_exe, helper_exe], suite: ['live', 'all'], timeout: 900)
  endforeach
  test('docs-tutorial-lan', find_program('tutorial.sh'), env: fresh_env, is_parallel: false,
    depends: [blixard_exe, agentd_exe, helper_exe], suite: ['live', 'all'], timeout: 900)
endif
if doxygen.found()
  test('docs-html', python3,
    args: [files('../../docs/tools/doxygen.py'), docs_root, api_json,
      meson.current_build_dir() / 'html', doxygen.full_path()],
    suite: 'docs', timeout: 120)
endif
