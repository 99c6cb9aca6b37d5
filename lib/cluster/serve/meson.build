# SPDX-License-Identifier: Apache-2.0
lib_serve = static_library('blx-serve',
  files('answer.c', 'channel_copies.c', 'channel_kinds.c', 'channel_programs.c', 'channels.c',
    'checkpoints_v6.c', 'forward.c', 'functions.c', 'images.c',
    'keeper.c', 'list.c', 'look.c', 'look_start.c', 'permit.c', 'queries.c', 'refresh.c', 'relay.c', 'turns.c',
    'watches.c'),
  dependencies: [dep_jansson, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
