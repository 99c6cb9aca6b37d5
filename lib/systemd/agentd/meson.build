# SPDX-License-Identifier: Apache-2.0
lib_agentd = static_library('blx-agentd',
  files('dial.c', 'message.c', 'server.c', 'session.c', 'units.c'),
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
