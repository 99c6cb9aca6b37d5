# SPDX-License-Identifier: Apache-2.0
lib_migration_member = static_library('blx-migration-member',
  files('create.c', 'host.c', 'module.c',
    'driver.c'),
  dependencies: [dep_jansson, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, install: false)
