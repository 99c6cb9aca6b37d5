# SPDX-License-Identifier: Apache-2.0
# In libblixard-migration.
lib_workload_api = static_library('blx-workload-api',
  files(
    'deployment.c', 'deployment_inputs.c', 'deployment_jobs.c',
    'deployment_status.c', 'deployment_vip.c', 'former_hosts.c', 'node_services.c', 'place_model.c', 'placement.c', 'service.c',
    'deployment_skipped.c', 'place_model_dirs.c',
    'place_model_for.c', 'service_ask.c', 'service_data.c', 'service_verdict.c', 'request_wait.c',
    'request_wait_v5.c', 'stay.c'),
  dependencies: [dep_jansson, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)

# In libblixard-service.
lib_workload_api_service = static_library('blx-workload-api-service',
  files(
    'allow_ask.c', 'channel.c', 'channel_open.c', 'job.c', 'job_status.c', 'secret.c',
    'program_pack.c', 'program_upload.c',
    'exec.c', 'exec_relay.c',
    'obstacles/hosts.c', 'obstacles/inquiry.c', 'obstacles/names.c', 'obstacles/node_fields.c',
    'obstacles/nodes.c', 'obstacles/obstacles.c', 'obstacles/ports.c', 'obstacles/subjects.c',
    'obstacles/waits.c',
    'service_release.c'),
  dependencies: [dep_jansson, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
