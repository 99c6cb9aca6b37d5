# SPDX-License-Identifier: Apache-2.0
lib_sql = static_library('blx-sql',
  files(
    'query.c', 'query_copies.c', 'query_func.c', 'query_memory.c', 'query_shape.c', 'query_table.c',
    'query_temp.c'),
  dependencies: [dep_sqlite],
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
