# SPDX-License-Identifier: Apache-2.0
lib_vm_host = static_library('blx-vm-host',
  files(
    'driver_vm.c', 'vm_engines.c', 'vm_fault.c', 'vm_fits.c', 'vm_inspection.c', 'vm_job.c', 'vm_move.c',
    'vm_rivals.c', 'vm_survey.c', 'vm_watch.c', 'vmm_socket.c', 'vmm_wire.c'),
  dependencies: [dep_jansson, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
