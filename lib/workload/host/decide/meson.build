# SPDX-License-Identifier: Apache-2.0
lib_host_decide = static_library('blx-host-decide',
  files(
    'agent.c', 'agent_record.c', 'data_steps.c', 'fence_limit.c', 'fitness.c', 'guard_time.c', 'halt.c',
    'lease_fault.c', 'lifecycle.c', 'lifecycle_effects.c', 'lifecycle_notes.c', 'lifecycle_situation.c',
    'endpoint_cache.c', 'reload.c',
    'lifecycle_table.c', 'readiness.c', 'run.c', 'start_order.c', 'stay_host.c'),
  dependencies: [dep_jansson],
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
