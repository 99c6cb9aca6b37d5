# SPDX-License-Identifier: Apache-2.0
lib_cli_core = static_library('cli-core', objects: blixard_exe.extract_objects(cli_core))
foreach name : ['exit', 'near', 'opt', 'template', 'words']
  test('cli-' + name.replace('_', '-'),
    executable('test-cli-' + name.replace('_', '-'), files('test_' + name + '.c'), cli_opt_names,
      include_directories: [inc_tests, inc_cli],
      dependencies: [dep_blixard, dep_jansson, dep_openssl, dep_criterion, dep_threads],
      link_with: [lib_cli_core, lib_test_support]),
    suite: 'cli')
endforeach

test('cli-command', find_program('bash'),
  args: [files('command.sh'), blixard_exe],
  suite: 'cli', timeout: 300)
test('cli-bound-values', find_program('bash'), args: [files('bound_values.sh'), blixard_exe],
  suite: 'cli', timeout: 120)
test('cli-node-run', find_program('python3'), args: [files('node_run.py'), blixard_exe],
  suite: 'cli', timeout: 120)
test('cli-dev', find_program('python3'), args: ['-B', files('dev.py'), blixard_exe],
  suite: 'cli', timeout: 120)
test('cli-exposure', find_program('exposure.sh'), suite: 'cli')
if dep_systemd.found()
  test('cli-guard-program', find_program('guard_program.sh'), args: [blixard_exe], suite: 'cli')
endif
test('cli-files', find_program('python3'), args: ['-B', files('files.py'), blixard_exe],
  suite: 'cli', timeout: 300)
test('cli-text', find_program('python3'), args: ['-B', files('text.py'), blixard_exe],
  suite: 'cli', timeout: 300)
test('cli-values', find_program('python3'), args: ['-B', files('values.py'), blixard_exe],
  suite: 'cli', timeout: 300)
if dep_yaml.found()
  test('cli-apply', find_program('python3'),
    args: ['-B', files('apply.py'), blixard_exe], suite: 'cli', timeout: 300)
  test('cli-apply-files', find_program('python3'),
    args: ['-B', files('apply_files.py'), blixard_exe], suite: 'cli', timeout: 300)
  test('cli-releases', find_program('python3'),
    args: ['-B', files('releases.py'), blixard_exe], suite: 'cli', timeout: 300)
  test('cli-mistakes', find_program('python3'),
    args: ['-B', files('mistakes.py'), blixard_exe], suite: 'cli', timeout: 300)
  test('cli-data', find_program('python3'),
    args: ['-B', files('data.py'), blixard_exe], suite: 'cli', timeout: 300)
  test('cli-deploy', find_program('python3'),
    args: ['-B', files('deploy.py'), blixard_exe], suite: 'cli', timeout: 300)
  test('cli-dump', find_program('python3'),
    args: ['-B', files('dump.py'), blixard_exe], suite: 'cli', timeout: 300)
endif
test('cli-overview', find_program('python3'), args: ['-B', files('overview.py'), blixard_exe],
  suite: 'cli', timeout: 300)
test('cli-measure', find_program('python3'), args: ['-B', files('measure.py'), blixard_exe],
  suite: 'cli', timeout: 300)
# This measures time, which a sanitizer would stretch.
if get_option('b_sanitize') == 'none'
  test('cli-terminal', find_program('python3'),
    args: ['-B', files('terminal.py'), blixard_exe, dep_edit.found() ? 'editline' : 'plain'],
    suite: 'cli', is_parallel: false, timeout: 300)
endif
