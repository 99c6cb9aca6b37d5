# SPDX-License-Identifier: Apache-2.0
# In libblixard-migration.
lib_define = static_library('blx-define',
  files(
    'adopt.c', 'calls.c', 'definition.c', 'definition_fields.c',
    'edit.c', 'edit_diff.c', 'edit_parse.c', 'kinds.c',
    'deployment_define.c', 'job_define.c', 'service_define.c', 'vm_define.c'),
  dependencies: [dep_jansson, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)

# In libblixard-service.
lib_define_service = static_library('blx-define-service',
  files(
    'calls_service.c', 'checker.c'),
  dependencies: [dep_jansson, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
