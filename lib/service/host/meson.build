# SPDX-License-Identifier: Apache-2.0
lib_service_host = static_library('blx-service-host',
  files(
    'release.c', 'vm/driver_vm.c', 'vm/vm_job.c', 'vm/vm_move.c', 'vm/vm_watch.c',
    'vm/vmm_socket.c', 'vm/vmm_wire.c', 'vm/vm_fault.c', 'vm/vm_survey.c'),
  dependencies: [dep_jansson, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, install: false)
