# SPDX-License-Identifier: Apache-2.0
lib_units_api = static_library('blx-units-api',
  files(
    'unit.c', 'unit_text.c', 'unit_wait.c'),
  dependencies: [dep_jansson, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
