# SPDX-License-Identifier: Apache-2.0
lib_offline = static_library('blx-offline',
  files('bundle.c', 'chores.c', 'cut_off.c', 'facts.c', 'fold.c', 'fold_parts.c', 'found.c',
    'group_recovery.c', 'history.c', 'ancestors_file.c', 'rebuild.c', 'salvage.c', 'salvage_read.c',
    'say.c', 'sources.c', 'sources_fork.c', 'sources_former.c', 'sources_plan.c', 'sources_watermark.c'),
  dependencies: [dep_jansson, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
