# SPDX-License-Identifier: Apache-2.0
lib_shard = static_library('blx-shard',
  files('barrier.c', 'fan.c', 'gather.c', 'gather_view.c', 'integrity.c', 'list_merge.c', 'route_read.c'),
  files('metrics.c', 'status.c', 'status_locked.c', 'status_text.c'),
  files('beat.c', 'commit.c', 'errand.c', 'leading.c', 'life.c', 'mover.c', 'planner.c', 'route.c', 'run.c',
    'shards.c', 'sweep.c', 'tend.c', 'cut.c', 'cut_pins.c'),
  files('calm.c', 'position.c', 'precedence.c', 'replica.c'),
  dependencies: [dep_jansson, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, install: false)
