# SPDX-License-Identifier: Apache-2.0
lib_node = static_library('blx-node',
  files('access_commit.c', 'dispatch.c', 'end.c', 'expire.c', 'life.c', 'metrics.c', 'network.c',
    'node.c', 'own_zone.c', 'pilot.c', 'readdress.c', 'recent.c', 'rotation.c', 'saves.c', 'status.c'),
  files('backup_stats.c'),
  dependencies: [dep_jansson, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, install: false)
