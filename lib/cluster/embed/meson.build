# SPDX-License-Identifier: Apache-2.0
lib_embed = static_library('blx-embed',
  files(
    'backup.c', 'backup_dir.c', 'earlier.c', 'first_start.c', 'founders.c', 'founding.c', 'joining.c',
    'local.c', 'lookout.c', 'node.c', 'node_life.c', 'node_wait.c', 'offline.c', 'opener.c',
    'opts_copy.c', 'probe.c', 'rebuild.c', 'root_drop.c', 'serve.c', 'set_addresses.c',
    'shard_recover.c'),
  dependencies: [dep_jansson, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
