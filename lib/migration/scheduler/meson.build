# SPDX-License-Identifier: Apache-2.0
lib_scheduler = static_library('blx-scheduler',
  files(
    'address.c', 'agent.c', 'agent_record.c',
    'depart.c', 'drain.c', 'fence.c', 'gates.c', 'halt.c', 'hand.c', 'heal.c',
    'health.c', 'lapse.c', 'migrate.c', 'recovered.c', 'roll.c', 'scene.c', 'scene_entries.c',
    'job/guard_time.c', 'job/job_told.c', 'job/jobs.c', 'job/run.c',
    'copies/census.c', 'copies/choose.c', 'copies/copies.c', 'copies/deployments.c',
    'copies/inputs.c', 'copies/reach.c', 'copies/rollout.c', 'copies/rollout_told.c', 'copies/steps.c',
    'colocation/members.c', 'colocation/migrate.c', 'colocation/place.c',
    'assign.c', 'migrate_step.c', 'queue.c', 'readiness.c', 'scene_index.c', 'scene_update.c', 'settled.c', 'start_order.c',
    'service.c', 'comeback.c', 'moved_from.c', 'stay.c', 'stay_host.c', 'told.c', 'uses.c', 'vm/claims.c', 'vm/hand_vm.c', 'vm/vm.c',
    'fitness.c',
    'vm/live.c', 'vm/reservations.c'),
  dependencies: [dep_jansson],
  include_directories: [inc_public, inc_lib], pic: true, install: false)
