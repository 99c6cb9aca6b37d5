# SPDX-License-Identifier: Apache-2.0
# Programs that are written against release 2efc159.
compat_includes = [include_directories('../../compat'), inc_public, inc_tests]
compat_fixture = static_library('blx-test-compat', files('member.c'),
  include_directories: compat_includes, dependencies: dep_criterion)
foreach name : ['members', 'records', 'store']
  test('compat-' + name,
    executable('test-compat-' + name, files('test_' + name + '.c'),
      include_directories: compat_includes,
      link_with: [compat_fixture, lib_blixard_compat, lib_test_support],
      dependencies: [dep_blixard, dep_criterion, dep_jansson, dep_threads]),
    suite: 'unit', timeout: 120)
endforeach

if get_option('b_sanitize') == 'none'
  compat_args = [meson.project_build_root(), cc.cmd_array()]
  compat_depends = [lib_blixard_compat, link_blixard]
  compat_programs = find_program('programs.py')
  test('compat-names', find_program('names.py'), args: compat_args, depends: compat_depends,
    suite: 'headers', timeout: 120)
  test('compat-binaries', compat_programs, args: ['binaries', compat_args], depends: compat_depends,
    suite: 'consumer', timeout: 120)
  test('compat-examples', compat_programs, args: ['examples', compat_args], depends: compat_depends,
    suite: 'live', timeout: 240)
  test('compat-unit-tests', compat_programs, args: ['unit_tests', compat_args],
    depends: compat_depends, suite: ['live', 'all'], is_parallel: false, timeout: 600)
  if with_cli and dep_systemd.found()
    foreach name : ['tinyblix', 'units']
      test('compat-' + name, compat_programs, args: [name, compat_args],
        env: {'BLIXARD': blixard_exe.full_path()}, depends: [compat_depends, blixard_exe],
        suite: ['live', 'all'], is_parallel: false, timeout: 300)
    endforeach
  endif
endif
