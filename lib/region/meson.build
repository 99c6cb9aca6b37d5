# SPDX-License-Identifier: Apache-2.0
lib_region = static_library('blx-region',
  files('diff.c', 'feed.c', 'greeter.c', 'link.c', 'orders.c', 'pack.c', 'pull.c', 'regions.c', 'status.c',
    'wire.c'),
  dependencies: [dep_jansson, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, install: false)
