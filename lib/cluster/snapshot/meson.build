# SPDX-License-Identifier: Apache-2.0
lib_snapshot = static_library('blx-snapshot',
  files(
    'db.c', 'dir.c', 'header.c', 'load.c', 'manifest.c', 'memory_file.c', 'meta.c', 'pages.c',
    'pieces.c', 'set_aside.c', 'sqlite_shared.c', 'vfs.c', 'write.c'),
  dependencies: [dep_sqlite],
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
