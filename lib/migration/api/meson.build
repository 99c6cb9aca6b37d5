# SPDX-License-Identifier: Apache-2.0
lib_migration_api = static_library('blx-migration-api',
  files(
    'drain.c', 'drain_cause.c', 'drained.c',
    'migration.c', 'place_model.c', 'placement.c', 'reassign.c', 'stay.c',
    'deployment.c', 'deployment_define.c', 'deployment_status.c',
    'comeback.c', 'definition.c', 'service.c', 'service_ask.c', 'service_define.c', 'service_wait.c'),
  dependencies: [dep_jansson, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, install: false)
