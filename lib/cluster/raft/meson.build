# SPDX-License-Identifier: Apache-2.0
if not needs_member
  lib_raft = []
  subdir_done()
endif

# The versions of libraft differ in struct raft and in their faults. cowsql/raft also reports its
# version as 0.x, so these check the header, not the version number.
raft_is_015 = not raft_is_bundled and cc.compiles('''
  #include <raft.h>
  #ifdef RAFT_VERSION_NUMBER
  #error "a libraft after 0.15"
  #endif
  struct raft r;
  raft_index commit_index(void);
  raft_index commit_index(void)
  {
    return r.log.snapshot.last_index + r.configuration_uncommitted_index +
      r.leader_state.progress->match_index;
  }
  ''', name: 'libraft is 0.15', dependencies: dep_raft)
raft_is_022 = raft_is_bundled or not raft_is_015 and cc.compiles('''
  #include <raft.h>
  #if RAFT_VERSION_NUMBER / 100 != 22
  #error "another libraft"
  #endif
  struct raft r;
  raft_index commit_index(void);
  raft_index commit_index(void)
  {
    return r.trail.snapshot.index + r.configuration_committed_index +
      (r.legacy.requests[0] == r.legacy.change);
  }
  ''', name: 'libraft is 0.22', dependencies: dep_raft)
if raft_is_015
  raft_sources = files('guard_015.c', 'inner_015.c')
elif raft_is_022
  raft_sources = files('guard_022.c', 'inner_022.c')
else
  error('lib/cluster/raft/ knows struct raft and the faults of libraft 0.15 and 0.22; the libraft found ' +
    'here is another one (pkg-config raft ' + dep_raft.version() + '). Install one of these, ' +
    'configure with --force-fallback-for=raft, or ' +
    'write the files for this one, see lib/cluster/raft/inner.h and lib/cluster/raft/guard.h')
endif

# Without the folder itself in the path, or <raft.h> would be the raft.h in it.
lib_raft = static_library('blx-raft',
  files('change_text.c', 'conf.c', 'guard.c', 'guard_ack.c', 'guard_append.c', 'guard_check.c',
    'guard_conf.c', 'guard_install.c', 'guard_lead.c', 'guard_load.c', 'guard_member.c',
    'guard_recv.c', 'guard_send.c', 'guard_snapshot.c', 'guard_turn.c', 'guard_vote.c', 'heap.c',
    'members.c', 'names.c', 'raft.c', 'shed.c', 'suspect.c', 'text.c', 'voters.c', 'vouch.c',
    'wire.c') + raft_sources,
  dependencies: [dep_raft, dep_threads],
  include_directories: [inc_public, inc_lib], implicit_include_directories: false,
  pic: true, build_by_default: false)
