# SPDX-License-Identifier: Apache-2.0
lib_group = static_library('blx-group',
  files(
    'batch.c', 'behind.c', 'clock.c', 'clone_v5.c', 'compare.c', 'contact.c', 'distance.c',
    'divergence.c', 'emptied.c',
    'flow.c', 'frames.c', 'fsm.c', 'group.c', 'measures.c', 'own_write.c', 'notices.c', 'poll.c', 'proposals.c',
    'proposals_fit.c', 'quiet.c', 'read_lease.c', 'reads.c', 'release.c', 'requests.c',
    'rollback.c', 'sleep.c', 'state.c', 'trace.c', 'version.c', 'vet.c', 'voter_clocks.c',
    'watermark.c', 'io/disk.c', 'io/disk_budget.c', 'io/disk_leader.c', 'io/disk_reports.c',
    'io/io.c',
    'io/io_deliver.c', 'io/io_fetchers.c', 'io/io_install.c', 'io/io_log.c', 'io/io_meta.c',
    'io/io_pace.c', 'io/io_prune.c', 'io/io_reread.c', 'io/io_send.c', 'io/io_snapshot.c',
    'io/io_state.c', 'io/io_trust.c', 'io/space.c',
    'membership/changes.c', 'membership/join_step.c', 'membership/joiner.c',
    'membership/joins.c', 'membership/lost_key.c', 'membership/majority.c', 'membership/members.c',
    'membership/pairing.c', 'membership/pairs.c', 'membership/removed.c',
    'membership/rotate_step.c', 'membership/tokens.c', 'membership/update.c'),
  dependencies: [dep_raft, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
