# SPDX-License-Identifier: Apache-2.0
lib_snapshot = static_library('blx-snapshot',
  files('db.c', 'dir.c', 'header.c', 'load.c', 'manifest.c', 'meta.c', 'pages.c', 'pieces.c',
    'query.c', 'query_copies.c', 'query_func.c', 'query_memory.c', 'query_shape.c', 'query_table.c',
    'query_temp.c', 'sqlite_shared.c', 'vfs.c', 'write.c'),
  include_directories: [inc_public, inc_lib], dependencies: [dep_sqlite], pic: true,
  install: false)
