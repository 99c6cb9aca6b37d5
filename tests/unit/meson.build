# SPDX-License-Identifier: Apache-2.0
layers = ['base', 'store', 'record', 'rpc', 'request', 'sys', 'wal', 'machine', 'watch', 'plan',
  'snapshot', 'raft', 'net', 'group', 'serve', 'region', 'agentd', 'host', 'offline', 'embed', 'client', 'api', 'kit']
if get_option('b_sanitize') == 'thread'
  # The tests of all other layers run in one thread.
  layers = ['base', 'sys', 'machine', 'embed', 'client', 'api', 'kit']
endif

# What several test programs share is compiled once. A program takes it by "link_whole: fixtures[NAME]".
fixtures = {}
foreach name, sources : {
    'entries': files('machine/entries.c'),
    'feed': files('watch/feed.c'),
    'one': files('api/one.c'),
    'scratch': files('sys/scratch.c'),
    'serve': files('serve/store.c'),
    'wal': files('wal/fake.c', 'wal/world.c'),
  }
  fixtures += {name: static_library('blx-fixture-' + name, sources,
    include_directories: [inc_public, inc_lib, inc_tests], dependencies: member_deps, build_by_default: false)}
endforeach

foreach layer : layers
  subdir(layer)
endforeach
if with_bench
  subdir('bench')
endif
