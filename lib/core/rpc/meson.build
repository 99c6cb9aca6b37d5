# SPDX-License-Identifier: Apache-2.0
lib_rpc = static_library('blx-rpc',
  files('conn.c', 'conn_hello.c', 'conn_proof.c', 'frame.c',
    'hello.c', 'inbox.c', 'outbox.c', 'proof.c'),
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
