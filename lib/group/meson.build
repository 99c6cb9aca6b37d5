# SPDX-License-Identifier: Apache-2.0
lib_group = static_library('blx-group',
  files(
    'batch.c', 'behind.c', 'changes.c', 'clock.c', 'disk.c', 'disk_leader.c', 'distance.c',
    'flow.c', 'fsm.c', 'group.c', 'io.c',
    'io_install.c', 'io_log.c', 'io_meta.c', 'io_pace.c', 'io_reread.c', 'io_send.c',
    'io_snapshot.c', 'io_trust.c', 'join_step.c', 'joiner.c', 'joins.c', 'lost_key.c', 'measures.c',
    'majority.c', 'members.c', 'own_write.c', 'pairing.c', 'pairs.c', 'proposals.c', 'proposals_fit.c',
    'quiet.c', 'read_lease.c', 'reads.c',
    'release.c', 'removed.c', 'rotate_step.c', 'space.c', 'state.c', 'tokens.c', 'trace.c',
    'update.c', 'version.c', 'vet.c', 'voter_clocks.c'),
  files('compare.c', 'divergence.c', 'emptied.c', 'rollback.c', 'watermark.c'),
  dependencies: [dep_raft, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, install: false)
