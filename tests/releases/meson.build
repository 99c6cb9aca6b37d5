# SPDX-License-Identifier: Apache-2.0
# Data and programs of earlier releases, against this build. scripts/release-fixtures makes the data.
releases_env = {'BLIXARD': blixard_exe.full_path()}
releases_fixtures = ['one-log', 'one-snapshot', 'three-log', 'three-snapshot']
releases_default_fixtures = {
  '2efc159': ['one-log', 'one-snapshot', 'three-snapshot'],
  '3565d22b': ['one-log', 'one-snapshot', 'three-snapshot', 'shards', 'follower'],
  'c63cb984': ['three-snapshot', 'follower', 'site'],
  '936b94f2': ['shards', 'site'],
  'eff856f0': ['shards', 'site'],
}
foreach release, names : {
  '2efc159': releases_fixtures,
  '3565d22b': releases_fixtures + ['shards', 'follower'],
  'c63cb984': releases_fixtures + ['shards', 'follower', 'site'],
  '936b94f2': releases_fixtures + ['shards', 'follower', 'site'],
  'eff856f0': releases_fixtures + ['shards', 'follower', 'site'],
}
  foreach fixture : names
    is_default = fixture in releases_default_fixtures[release]
    test('releases-@0@-@1@'.format(release, fixture), find_program('opens.py'),
      args: [release, fixture], env: releases_env, depends: blixard_exe,
      suite: is_default ? 'live' : ['live', 'all'], timeout: 240)
  endforeach
endforeach
test('releases-newer', find_program('newer.py'), env: releases_env, depends: blixard_exe,
  suite: 'live', timeout: 240)

releases_describe = executable('releases-describe',
  files('formats/describe.c', 'formats/acl_table.c', 'formats/deployment_tables.c'),
  include_directories: [inc_public, inc_lib], dependencies: [dep_jansson, dep_threads],
  link_with: [lib_request, lib_record, lib_store, lib_base])
test('releases-formats', find_program('formats/formats.py'), args: ['check', releases_describe], suite: 'unit')

releases_library_dir = meson.project_build_root() / 'lib'
releases_has_all_verbs = dep_systemd.found() and dep_http.found()
releases_are_shared = get_option('default_library') != 'static'
if releases_has_all_verbs
  test('releases-interface', find_program('interface.py'),
    args: ['check', '2efc159', '3565d22b', 'c63cb984', '936b94f2', 'eff856f0'],
    env: releases_env, depends: blixard_exe, suite: 'live', timeout: 240)
endif
releases_parts = {'examples': [], 'python': link_blixard_client, 'loops': []}
if with_sim
  releases_parts += {'simulator': lib_blixard_sim, 'languages': [lib_blixard_sim, link_blixard_client, node_addon]}
endif
if dep_systemd.found()
  releases_parts += {'tinyblix': []}
endif
# The last release has the tests' plain names.
releases_suffixes = {'eff856f0': '', '936b94f2': '-936b94f2', 'c63cb984': '-c63cb984', '3565d22b': '-3565d22b'}
releases_later_parts = {'python_cluster': [],
  'modules': [link_module['placement'], link_module['store'], link_module['migration']]}
foreach release, suffix : releases_suffixes
  parts = releases_parts + (release in ['3565d22b', 'c63cb984'] ? {} : releases_later_parts)
  foreach part, more : releases_are_shared ? parts : {}
    test('releases-programs-' + part + suffix, python3,
      args: [files('programs.py'), part, release, releases_library_dir, cc.cmd_array()], env: releases_env,
      depends: [blixard_exe, link_blixard, link_blixard_ops, more],
      suite: part == 'examples' or (part == 'python' and release in ['3565d22b', 'c63cb984']) ? 'live' : ['live', 'all'],
      is_parallel: part not in ['languages', 'tinyblix'], timeout: 600)
  endforeach
endforeach

# These build a release first.
foreach release, suffix : releases_suffixes
  if releases_has_all_verbs and releases_are_shared
    test('releases-old-command' + suffix, find_program('interface.py'),
      args: ['old-command', release, releases_library_dir], depends: [link_blixard, link_blixard_ops],
      suite: ['live', 'all'], timeout: 900)
  endif
  if with_bench
    test('releases-mixed' + suffix, find_program('../live/mixed.sh'), args: [release],
      env: releases_env + {'BLIXARD_BENCH': blixard_bench.full_path()},
      depends: [blixard_exe, blixard_bench], suite: ['live', 'all'], is_parallel: false, timeout: 1200)
  endif
  if releases_has_all_verbs
    test('releases-services' + suffix, find_program('services.sh'), args: [release, meson.project_build_root()],
      depends: [blixard_exe, agentd_exe, helper_exe, beat],
      suite: ['live', 'all'], is_parallel: false, timeout: 2400)
  endif
endforeach
# The guard of this release knows no fence time.
if dep_systemd.found()
  test('releases-guard', find_program('guard.sh'), args: 'c63cb984',
    env: releases_env + {'BEAT': beat.full_path()}, depends: [blixard_exe, beat],
    suite: ['live', 'all'], is_parallel: false, timeout: 1200)
  test('releases-gate', find_program('gate.sh'), args: '936b94f2',
    env: releases_env + {'AGENTD': agentd_exe.full_path()}, depends: [blixard_exe, agentd_exe, helper_exe],
    suite: ['live', 'all'], is_parallel: false, timeout: 1200)
endif
test('releases-locks', find_program('../live/locks.sh'), args: '3565d22b', env: releases_env,
  depends: blixard_exe, suite: ['live', 'all'], timeout: 900)
test('releases-scripts', find_program('scripts.sh'), args: 'c63cb984', env: releases_env,
  depends: blixard_exe, suite: ['live', 'all'], timeout: 900)
test('releases-own-keys', find_program('own_keys.sh'), args: '936b94f2', env: releases_env,
  depends: blixard_exe, suite: ['live', 'all'], timeout: 900)
test('releases-split_brain', find_program('split_brain.sh'), args: 'eff856f0', env: releases_env,
  depends: blixard_exe, suite: ['live', 'all'], timeout: 900)
test('releases-first', find_program('first.py'), env: releases_env, depends: blixard_exe,
  suite: ['live', 'all'], timeout: 900)
