# SPDX-License-Identifier: Apache-2.0
lib_scheduler = static_library('blx-scheduler',
  files(
    'depart.c', 'fence.c', 'gates.c', 'hand.c', 'heal.c', 'health.c', 'lapse.c', 'recovered.c',
    'attested.c', 'boot.c', 'namesakes.c', 'power.c', 'stay.c', 'told.c', 'uses.c',
    'hand_choose.c', 'service_steps.c',
    'colocation/members.c', 'colocation/place.c',
    'copies/census.c', 'copies/choose.c', 'copies/contents.c', 'copies/copies.c',
    'copies/deployments.c', 'copies/failures.c', 'copies/inputs.c', 'copies/invariants.c',
    'copies/reach.c', 'copies/rollout.c', 'copies/rollout_told.c', 'copies/states.c',
    'copies/steps.c', 'copies/vip_record.c',
    'job/job_told.c', 'job/jobs.c',
    'place/address.c', 'place/assign.c', 'place/chain.c', 'place/data.c', 'place/moved_from.c', 'place/newer_data.c',
    'place/service.c', 'place/vip.c',
    'scene/queue.c', 'scene/recovery.c', 'scene/roll.c', 'scene/scene.c', 'scene/scene_entries.c',
    'scene/scene_index.c', 'scene/scene_update.c', 'scene/settled.c',
    'vm/claims.c', 'vm/hand_vm.c', 'vm/live.c', 'vm/reservations.c', 'vm/vm.c'),
  dependencies: [dep_jansson],
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
