# SPDX-License-Identifier: Apache-2.0
lib_host = static_library('blx-host',
  files(
    'agent.c', 'agent_do.c', 'agent_hold.c', 'agent_report.c', 'agent_room.c', 'agent_shards.c',
    'agent_units.c', 'agent_watch.c', 'chronicle.c', 'driver_unit.c', 'hosts.c', 'measures.c',
    'overseer.c', 'reconcile.c', 'record.c', 'shutdown.c', 'steward.c',
    'steward_drivers.c', 'workloads.c'),
  dependencies: [dep_jansson, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, install: false)
