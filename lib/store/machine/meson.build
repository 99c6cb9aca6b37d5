# SPDX-License-Identifier: Apache-2.0
lib_machine = static_library('blx-machine',
  files(
    'access/access.c', 'access/access_copies.c', 'access/access_runs.c', 'access/access_sources.c',
    'access/access_effects.c', 'access/access_inputs.c',
    'access/access_change.c', 'access/machine_rights.c', 'access/rights.c',
    'access/rights_log.c', 'access/subjects.c', 'clock.c', 'command.c', 'image.c',
    'image_piece.c', 'keeps.c', 'keeps_settle.c', 'keeps_v1.c', 'machine.c', 'machine_txn.c',
    'machine_v1.c', 'parsed.c', 'quota.c', 'region/machine_follow.c', 'region/machine_lineage.c',
    'region/machine_region.c', 'region/region.c', 'region/region_base.c', 'region/region_fork.c',
    'region/region_loss.c', 'region/region_timeline.c', 'rules.c', 'session/caller.c',
    'session/caller_v1.c', 'session/callers.c', 'session/callers_index.c',
    'session/callers_order.c',
    'session/callers_set.c', 'session/openings.c', 'shard/batch_rules.c', 'shard/cargo.c', 'shard/catalog.c',
    'shard/claims.c', 'shard/holdings.c', 'shard/ledger.c', 'shard/ledger_command.c',
    'shard/machine_commit.c', 'shard/machine_move.c', 'shard/merge.c', 'shard/shard_map.c',
    'shard/shard_rule.c', 'view_record.c'),
  dependencies: [dep_jansson, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
