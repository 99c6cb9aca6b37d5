# SPDX-License-Identifier: Apache-2.0
# Each folder tests the folder of lib/ with the same path.
folders = ['core/base', 'core/os', 'store/machine', 'cluster/embed', 'client/handle', 'client/api',
  'client/kit', 'workload/api', 'systemd/api', 'ops']
if dep_systemd.found()
  folders += 'systemd/units'
endif
# These tests run in one thread.
if get_option('b_sanitize') != 'thread'
  folders += ['core/rpc', 'store/kv', 'store/record', 'store/request', 'store/watch', 'cluster/wal',
    'cluster/snapshot', 'cluster/sql', 'cluster/raft', 'cluster/net', 'cluster/group', 'cluster/plan',
    'cluster/serve', 'cluster/region', 'cluster/offline', 'placement', 'workload/leader',
    'workload/host', 'systemd/agentd', 'systemd/member']
endif

# What several test programs share is compiled once. A program takes it by "link_whole: fixtures[NAME]".
fixtures = {}
foreach name, sources : {
    'entries': files('store/machine/entries.c'),
    'feed': files('store/watch/feed.c'),
    'fleet': files('workload/host/fleet.c'),
    'one': files('client/api/one.c'),
    'serve': files('cluster/serve/store.c'),
    'wal': files('cluster/wal/fake.c', 'cluster/wal/world.c'),
  }
  fixtures += {name: static_library('blx-fixture-' + name, sources,
    include_directories: [inc_public, inc_lib, inc_tests], dependencies: member_deps, build_by_default: false)}
endforeach
one_args = member_args + {'link_whole': fixtures['one'],
  'include_directories': [inc_public, inc_lib, inc_tests, include_directories('client/api')]}

foreach folder : folders
  subdir(folder)
endforeach
if with_bench
  subdir('bench')
endif
