# SPDX-License-Identifier: Apache-2.0
lib_api = static_library('blx-api',
  files(
    'async.c', 'bind.c', 'call.c', 'client.c', 'enroll.c', 'id.c', 'list.c', 'list_read.c',
    'members.c', 'read.c', 'shard.c', 'sql.c', 'store.c', 'refusal.c', 'txn.c', 'txn_result.c', 'vet.c', 'view.c',
    'watch.c', 'watch_fetch.c', 'watch_read.c', 'write.c'),
  files('region.c', 'region_pair.c', 'save.c', 'watch_initial.c', 'watch_lanes.c', 'watch_open.c',
    'watch_start.c'),
  include_directories: [inc_public, inc_lib], dependencies: [dep_threads, dep_jansson], pic: true,
  build_by_default: false)
