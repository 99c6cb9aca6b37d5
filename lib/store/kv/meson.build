# SPDX-License-Identifier: Apache-2.0
lib_store = static_library('blx-store',
  files('cursor.c', 'effort.c', 'fields_v1.c', 'item.c', 'json.c', 'json_scan.c', 'keep.c', 'mark.c',
    'path.c', 'pattern.c', 'preload.c', 'slots.c', 'tnode.c', 'tree.c', 'tree_build.c', 'tree_delete.c',
    'txn.c', 'txn_apply.c', 'txn_guard.c', 'txn_move.c', 'txn_split.c'),
  include_directories: [inc_public, inc_lib], dependencies: [dep_jansson], pic: true, build_by_default: false)
