# SPDX-License-Identifier: Apache-2.0
lib_leader = static_library('blx-leader',
  files(
    'explain.c', 'handover.c', 'hosts.c', 'hosts_attested.c', 'long_waits.c', 'reconcile.c', 'record.c'),
  dependencies: [dep_jansson, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
