# SPDX-License-Identifier: Apache-2.0
lib_member = static_library('blx-member',
  files(
    'access_commit.c', 'audit.c', 'backup_stats.c', 'dir_watch.c', 'dispatch.c', 'end.c', 'expire.c', 'health.c',
    'heard.c', 'lagging.c', 'life.c', 'link_faults.c', 'links.c', 'metrics.c',
    'modules.c', 'network.c', 'node.c', 'own_zone.c',
    'pilot.c', 'readdress.c', 'recent.c', 'refill.c', 'related.c', 'related_alarm.c', 'related_dial.c',
    'rotation.c', 'saves.c', 'status.c', 'step_down.c',
    'successor.c', 'timeouts.c'),
  dependencies: [dep_jansson, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
