# SPDX-License-Identifier: Apache-2.0
lib_host = static_library('blx-host',
  files(
    'agent.c', 'agent_check.c', 'agent_data_copy.c', 'agent_do.c', 'agent_fence.c', 'agent_fitness.c', 'agent_hold.c', 'agent_index.c',
    'agent_inputs.c', 'agent_leftovers.c', 'agent_list.c', 'agent_migrate.c', 'agent_order.c', 'agent_ports.c',
    'agent_preflight.c', 'agent_versions.c', 'steward_preflight.c',
    'agent_outcome.c', 'agent_parts.c',
    'agent_argv.c', 'agent_assign.c', 'agent_record.c',
    'agent_files.c', 'agent_ranges.c', 'agent_sources.c', 'saved_sources.c', 'sources_file.c', 'steward_endpoints.c',
    'agent_delivery.c', 'agent_programs.c', 'program_needs.c',
    'agent_published.c', 'agent_report.c', 'agent_room.c', 'agent_shards.c', 'agent_tidy.c',
    'agent_units.c', 'agent_user.c', 'agent_watch.c', 'driver_unit.c', 'lease_length.c', 'rest.c', 'shutdown.c',
    'agent_data.c', 'data_survey.c', 'driver_data.c', 'helper_socket.c',
    'boot.c', 'shutdown_delay.c', 'steward.c', 'steward_boot.c', 'steward_drivers.c',
    'agent_evidence.c', 'steward_attest.c', 'steward_list.c', 'steward_status.c', 'steward_v5.c',
    'agent_stops.c', 'stop_plans.c',
    'workload_records.c', 'workload_run.c', 'workloads.c'),
  dependencies: [dep_jansson, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
