# SPDX-License-Identifier: Apache-2.0
lib_embed = static_library('blx-embed',
  files('founders.c', 'founding.c', 'joining.c', 'local.c', 'node.c', 'node_life.c', 'offline.c', 'serve.c', 'unit.c',
    'set_addresses.c', 'unit_text.c', 'unit_wait.c'),
  files('backup.c', 'backup_dir.c', 'owner.c', 'rebuild.c', 'shard_recover.c'),
  include_directories: [inc_public, inc_lib], dependencies: [dep_threads, dep_jansson], pic: true,
  install: false)
