# SPDX-License-Identifier: Apache-2.0
lib_kit = static_library('blx-kit',
  files(
    'acl.c', 'await.c', 'cache.c', 'change.c', 'deadline.c', 'config.c', 'lease.c', 'leave.c', 'guarded.c', 'load.c', 'lock.c',
    'held.c', 'held_renew.c', 'held_state.c', 'lock_wait.c',
    'lock_queue.c', 'lock_watch.c', 'ready.c', 'record_store.c', 'shard.c', 'status.c', 'stop.c',
    'token.c', 'trigger.c', 'trigger_mark.c', 'verdict.c'),
  dependencies: [dep_jansson, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
