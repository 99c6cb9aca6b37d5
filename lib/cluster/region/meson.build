# SPDX-License-Identifier: Apache-2.0
lib_region = static_library('blx-region',
  files('braid.c', 'capacity.c', 'chain.c', 'diff.c', 'feed.c', 'fence.c', 'greeter.c', 'lane.c', 'lineage.c', 'link.c',
    'orders.c', 'pack.c', 'pull.c', 'regions.c', 'round.c', 'status.c', 'stream.c',
    'wire.c'),
  dependencies: [dep_jansson, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
