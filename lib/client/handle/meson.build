# SPDX-License-Identifier: Apache-2.0
lib_client = static_library('blx-client',
  files(
    'addresses.c', 'alarm.c', 'both.c', 'client.c', 'enrolled.c', 'hosts.c', 'join.c', 'near.c', 'op.c',
    'opening.c', 'reasons.c', 'remote.c', 'remote_conn.c', 'remote_probe.c', 'remote_reply.c',
    'remote_search.c', 'role_check.c', 'root.c', 'secure.c', 'sequence.c', 'session.c', 'task.c', 'waiter.c'),
  include_directories: [inc_public, inc_lib], dependencies: [dep_threads, dep_jansson, dep_openssl], pic: true,
  build_by_default: false)
