# SPDX-License-Identifier: Apache-2.0
lib_vm_api = static_library('blx-vm-api',
  files(
    'disk_copy.c', 'vm.c'),
  dependencies: [dep_jansson, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
