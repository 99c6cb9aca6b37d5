# SPDX-License-Identifier: Apache-2.0
lib_systemd_member = static_library('blx-systemd-member',
  files(
    'create.c', 'data_socket.c', 'module.c', 'release.c',
    'programs/fetch.c', 'programs/item.c', 'programs/scan.c', 'programs/source.c',
    'programs/store.c'),
  dependencies: [dep_jansson, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)

# blx_node_create() of the libraries that have all modules.
lib_whole = static_library('blx-whole', files('whole.c'),
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
