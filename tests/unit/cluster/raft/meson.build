# SPDX-License-Identifier: Apache-2.0

# Some members in one thread, with everything outside of them simulated.
lib_raft_sim = static_library('blx-raft-sim',
  files('raft_sim.c', 'raft_sim_cure.c', 'raft_sim_disk.c', 'raft_sim_io.c',
    'raft_sim_oracle.c', 'raft_sim_talk.c'),
  include_directories: [inc_public, inc_lib, inc_tests],
  dependencies: [dep_raft, dep_criterion])

foreach name : ['change_text', 'conf', 'guard_ack', 'guard_chaos', 'guard_check', 'guard_conf', 'guard_disk',
    'guard_grow', 'guard_lead', 'guard_recv', 'guard_send', 'guard_turn', 'guard_vote', 'heap',
    'guard_member', 'members', 'names', 'raft', 'text', 'suspect', 'vouch', 'wire']
  test('unit-raft-' + name,
    executable('test-raft-' + name, files('test_' + name + '.c'),
      include_directories: [inc_public, inc_lib, inc_tests],
      link_with: [lib_raft_sim] + member_libs,
      dependencies: [dep_raft, dep_uv, dep_sqlite, dep_jansson, dep_criterion, dep_threads]),
    suite: 'unit', timeout: 120)
endforeach
