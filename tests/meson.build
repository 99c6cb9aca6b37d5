# SPDX-License-Identifier: Apache-2.0
# A test with 'all' among its suites runs only in "scripts/test all". scripts/test builds only what the
# tests that it runs name as program, argument or "depends".
inc_tests = include_directories('.')

# The code of unit tests runs once, so optimizing it takes longer than it saves. The library that they
# test keeps its optimization. gold links their 250 programs faster than the default.
# mold 1.10 is faster still, but with some layouts it never ends. A program at a fixed address has
# few relocations, so it links and starts faster.
dep_criterion = declare_dependency(dependencies: dependency('criterion'),
  compile_args: (get_option('optimization') == '0' ? [] : ['-O0', '-U_FORTIFY_SOURCE']) +
    (get_option('werror') ? ['-Werror'] : []),
  link_args: meson.is_cross_build() ? [] : cc.get_supported_link_arguments('-fuse-ld=gold'))
if not get_option('b_pie')
  dep_criterion = declare_dependency(dependencies: dep_criterion, link_args: '-no-pie')
endif

lib_test_support = static_library('blx-test-support', files('support/desk.c', 'support/dirs.c', 'support/manual_loop.c',
    'support/faulty_files.c', 'support/pipe_net.c', 'support/port.c', 'support/rules.c', 'support/scarce.c',
    'support/scratch.c', 'support/script.c', 'support/seed.c', 'support/test.c', 'support/txns.c'),
  include_directories: [inc_tests, inc_lib, inc_public], link_with: lib_sim,
  dependencies: [dep_criterion, dep_jansson])

# What a test needs that makes whole members, or parts of one.
member_libs = blixard_layers + [lib_test_support]
member_deps = [dep_criterion, dep_raft, dep_uv, dep_sqlite, dep_jansson, dep_systemd, dep_threads]
member_args = {'include_directories': [inc_public, inc_lib, inc_tests], 'link_with': member_libs,
  'dependencies': member_deps}
# A test of pure layers names those that it links.
pure_args = {'include_directories': [inc_public, inc_lib, inc_tests],
  'dependencies': [dep_criterion, dep_jansson, dep_threads]}
scheduler_args = pure_args + {'link_with': lib_deciders + [lib_placement, lib_plan, lib_machine,
  lib_record, lib_store, lib_base, lib_test_support]}

# For programs with plan/oracle.c.
oracle_link_args = ['-Wl,--wrap=blx__scene_look,--wrap=blx__scene_finish,--wrap=blx__moves_finish']

subdir('unit')
subdir('compat')
if with_sim
  subdir('testing')
endif
# What looks at sources and at the finished libraries is the same in every build.
if get_option('b_sanitize') == 'none'
  subdir('tidy')
  subdir('lint')
  subdir('tiers')
  subdir('headers')
  subdir('abi')
  subdir('consumer')
  subdir('cost')
  subdir('loops')
  subdir('embedding')
  subdir('nix')
endif
if with_cli
  subdir('cli')
endif
if with_cli and dep_systemd.found()
  subdir('helper')
  # The rest of live/ is slow under a sanitizer; this is for it.
  test('live-crash', find_program('live/crash.sh'), env: {'BLIXARD': blixard_exe.full_path()},
    depends: blixard_exe, suite: 'live', is_parallel: false, timeout: 240)
endif
if with_cli and dep_http.found()
  # Likewise: strangers reach this server, and it has threads.
  test('live-http', find_program('live/http.sh'), env: {'BLIXARD': blixard_exe.full_path()},
    depends: blixard_exe, suite: 'live', is_parallel: false, timeout: 180)
  foreach name, services : {'http_page': '200', 'http_page-scale': '10000'}
    test('live-' + name, find_program('live/http_page.sh'), args: services,
      env: {'BLIXARD': blixard_exe.full_path()}, depends: blixard_exe,
      suite: services == '200' ? 'live' : ['live', 'all'], is_parallel: services == '200', timeout: 300)
  endforeach
endif
if with_cli and with_examples and dep_http.found()
  test('live-observed', find_program('live/observed.sh'), args: examples['observed'],
    env: {'BLIXARD': blixard_exe.full_path()}, depends: blixard_exe, suite: 'live', timeout: 60)
endif
if with_cli and dep_systemd.found() and get_option('b_sanitize') == 'none'
  subdir('live')
  subdir('machines')
endif
if with_cli and get_option('b_sanitize') == 'none'
  subdir('bindings')
  subdir('docs')
  subdir('releases')
endif
# These run in one thread.
if get_option('b_sanitize') != 'thread'
  subdir('plan')
  subdir('sim')
  subdir('fuzz')
endif
if get_option('b_sanitize') == 'none'
  subdir('models')
endif
