# SPDX-License-Identifier: Apache-2.0
lib_workload_member = static_library('blx-workload-member',
  files(
    'chronicle.c', 'fencer.c', 'create.c', 'driver.c', 'host.c', 'measures.c', 'measures_serving.c', 'module.c',
    'overseer.c'),
  dependencies: [dep_jansson, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
