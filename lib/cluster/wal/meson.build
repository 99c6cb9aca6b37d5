# SPDX-License-Identifier: Apache-2.0
lib_wal = static_library('blx-wal',
  files('extents.c', 'group.c', 'keeper.c', 'loaded.c', 'mark.c', 'open.c', 'peek.c', 'places.c', 'read.c',
    'record.c', 'recover.c', 'scavenge.c', 'scavenge_group.c',
    'segment.c', 'space.c', 'wal.c', 'writer.c'),
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
