# SPDX-License-Identifier: Apache-2.0
lib_migration_api = static_library('blx-migration-api',
  files(
    'comeback.c', 'drain.c', 'drain_cause.c', 'drained.c', 'migration.c', 'migration_wait.c',
    'reassign.c'),
  dependencies: [dep_jansson, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
