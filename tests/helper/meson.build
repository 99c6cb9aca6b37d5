# SPDX-License-Identifier: Apache-2.0
foreach name : ['requests', 'runners', 'facts', 'storage', 'shares', 'abilities', 'engine', 'preflight', 'migration', 'units',
    'data', 'data_copy', 'logs']
  test('helper-' + name, find_program('python3'), args: ['-B', files('test_' + name + '.py')],
    env: {'BLIXARD': blixard_exe.full_path(), 'BLIXARD_HELPER': helper_exe.full_path()},
    depends: [blixard_exe, helper_exe], suite: 'cli', timeout: 180)
endforeach
foreach name, classes : {'stop': ['Verb', 'ExecStop'], 'down': ['Down']}
  test('helper-' + name, find_program('python3'), args: ['-B', files('test_stop.py'), classes],
    env: {'BLIXARD_HELPER': helper_exe.full_path()}, depends: helper_exe, suite: 'cli', timeout: 180)
endforeach
if dep_archive.found()
  test('helper-programs', find_program('python3'), args: ['-B', files('test_programs.py')],
    env: {'BLIXARD': blixard_exe.full_path(), 'BLIXARD_HELPER': helper_exe.full_path(),
      'HAS_CURL': dep_curl.found().to_string()},
    depends: [blixard_exe, helper_exe], suite: 'cli', timeout: 180)
endif
