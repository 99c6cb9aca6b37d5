# SPDX-License-Identifier: Apache-2.0
lib_plan = static_library('blx-plan',
  files(
    'agent.c', 'claims.c', 'depart.c', 'drain.c', 'fence.c', 'gates.c', 'groups.c',
    'halt.c', 'hand.c', 'hand_vm.c', 'heal.c',
    'health.c', 'lapse.c', 'migrate.c', 'model.c', 'model_records.c', 'model_sources.c', 'model_units.c',
    'model_update.c', 'order.c',
    'pending.c', 'pilot.c', 'place.c', 'prefer.c', 'reason.c', 'recovered.c', 'report.c', 'reserve.c', 'roll.c',
    'scene.c', 'scene_entries.c',
    'service.c', 'shards.c', 'slots.c', 'told.c', 'uses.c', 'vm.c', 'what_if.c', 'words.c'),
  include_directories: [inc_public, inc_lib], dependencies: [dep_jansson], pic: true, install: false)
