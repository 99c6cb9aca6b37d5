# SPDX-License-Identifier: Apache-2.0
lib_shard = static_library('blx-shard',
  files(
    'beat.c', 'calm.c', 'commit.c', 'commit_batch.c', 'commit_divide.c', 'commit_order.c',
    'errand.c', 'integrity.c', 'intent.c', 'leading.c', 'life.c', 'metrics.c',
    'mover.c', 'planner.c', 'read/barrier.c', 'read/cut.c', 'read/cut_pins.c',
    'read/fan.c', 'read/gather.c', 'read/gather_view.c', 'read/list_merge.c', 'read/position.c',
    'read/route_read.c', 'removal.c', 'removal_v5.c', 'replica.c', 'rounds.c', 'route.c',
    'run.c', 'scheduling.c', 'shards.c',
    'status.c', 'status_locked.c', 'status_text.c', 'sweep.c', 'tend.c', 'wait_queue.c',
    'wait_queue_locks.c'),
  dependencies: [dep_jansson, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
