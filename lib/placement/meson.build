# SPDX-License-Identifier: Apache-2.0
lib_placement = static_library('blx-placement',
  files(
    'api.c', 'colocate.c', 'model.c', 'model_copies.c', 'model_fold.c', 'model_records.c', 'model_sources.c', 'model_units.c',
    'model_update.c', 'order.c', 'place.c', 'ports.c', 'reason.c', 'reserve.c', 'what_if.c', 'words.c'),
  dependencies: [dep_jansson],
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
