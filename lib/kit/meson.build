# SPDX-License-Identifier: Apache-2.0
lib_kit = static_library('blx-kit',
  files(
    'acl.c', 'cache.c', 'change.c', 'channel.c', 'channel_open.c', 'disk_copy.c',
    'config.c', 'drain.c', 'drained.c', 'lease.c', 'load.c',
    'lock.c', 'migration.c', 'place.c', 'place_model.c',
    'placement.c', 'ready.c', 'reassign.c', 'record.c',
    'record_store.c', 'service.c', 'service_ask.c', 'service_define.c', 'service_wait.c', 'token.c',
    'shard.c', 'trigger.c', 'trigger_mark.c', 'vm.c', 'vm_define.c',
    'definition.c', 'service_release.c', 'status.c'),
  include_directories: [inc_public, inc_lib], dependencies: [dep_threads, dep_jansson], pic: true,
  install: false)
