# SPDX-License-Identifier: Apache-2.0
lib_service = static_library('blx-service',
  files(
    'channel.c', 'channel_open.c', 'checker.c', 'disk_copy.c', 'secret.c', 'service_release.c',
    'job.c', 'job_define.c', 'job_status.c',
    'txn_define.c', 'vm.c', 'vm_define.c'),
  dependencies: [dep_jansson, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, install: false)
