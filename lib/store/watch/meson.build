# SPDX-License-Identifier: Apache-2.0
lib_watch = static_library('blx-watch', files('arrivals.c', 'custody.c', 'denials.c', 'dropped.c',
  'history.c', 'index.c', 'leases.c', 'marks.c',
  'position.c', 'reach.c', 'shape.c', 'stream.c', 'stream_wire.c', 'view.c', 'views.c',
  'views_keep.c', 'views_wire.c'),
  dependencies: [dep_jansson, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
