# SPDX-License-Identifier: Apache-2.0
# In libblixard-migration.
lib_define = static_library('blx-define',
  files(
    'definition.c', 'deployment_define.c', 'service_define.c'),
  dependencies: [dep_jansson, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, install: false)

# In libblixard-service.
lib_define_service = static_library('blx-define-service',
  files(
    'checker.c', 'job_define.c', 'txn_define.c', 'vm_define.c'),
  dependencies: [dep_jansson, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, install: false)
