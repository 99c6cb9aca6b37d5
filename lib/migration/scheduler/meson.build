# SPDX-License-Identifier: Apache-2.0
lib_migration_scheduler = static_library('blx-migration-scheduler',
  files(
    'comeback.c', 'data_copy.c', 'drain.c', 'drain_outcome.c', 'migrate.c', 'migrate_step.c', 'target.c',
    'colocation/migrate.c'),
  dependencies: [dep_jansson],
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
