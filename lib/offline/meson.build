# SPDX-License-Identifier: Apache-2.0
lib_offline = static_library('blx-offline',
  files('bundle.c', 'cut_off.c', 'fold.c', 'fold_parts.c', 'found.c', 'salvage.c', 'say.c',
    'sources.c'),
  dependencies: [dep_jansson, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, install: false)
