# SPDX-License-Identifier: Apache-2.0
lib_plan = static_library('blx-plan',
  files(
    'groups.c', 'leaving.c', 'pending.c', 'pilot.c', 'prefer.c', 'report.c', 'shards.c', 'slots.c'),
  dependencies: [dep_jansson],
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
