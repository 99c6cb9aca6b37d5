# SPDX-License-Identifier: Apache-2.0
lib_machine = static_library('blx-machine',
  files(
    'access.c', 'access_change.c', 'caller.c', 'callers.c', 'callers_order.c', 'callers_set.c', 'cargo.c', 'clock.c',
    'command.c', 'holdings.c', 'image.c', 'image_piece.c', 'keeps.c', 'keeps_settle.c',
    'catalog.c', 'claims.c', 'lease_record.c', 'ledger.c', 'merge.c',
    'ledger_command.c', 'machine.c', 'machine_commit.c', 'machine_move.c', 'machine_rights.c',
    'machine_txn.c', 'openings.c', 'quota.c', 'rights.c', 'rights_log.c', 'rules.c', 'shard_map.c',
    'shard_rule.c', 'subjects.c', 'view_record.c'),
  files('caller_v1.c', 'keeps_v1.c', 'machine_v1.c'),
  files('machine_follow.c', 'machine_region.c', 'region.c', 'region_loss.c'),
  files('machine_lineage.c', 'region_base.c', 'region_fork.c', 'region_timeline.c'),
  include_directories: [inc_public, inc_lib], dependencies: [dep_jansson, dep_threads], pic: true,
  install: false)
