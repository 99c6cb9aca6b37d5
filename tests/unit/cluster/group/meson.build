# SPDX-License-Identifier: Apache-2.0
foreach name : ['behind', 'changes', 'disk_speed', 'flow', 'io_pace', 'join_step', 'lost_entries', 'lost_key',
  'members', 'notices', 'proposals', 'read_lease', 'rotate_step', 'space', 'update']
  test('unit-group-' + name,
    executable('test-group-' + name, files('test_' + name + '.c'), kwargs: member_args),
    suite: 'unit', timeout: 120)
endforeach
test('unit-group-joins',
  executable('test-group-joins', files('test_joins.c'), link_whole: fixtures['entries'],
    kwargs: member_args),
  suite: 'unit', timeout: 120)
io_link_args = []
foreach name : ['raft_last', 'raft_committed', 'raft_term', 'suspect',
  'io_believes', 'peers_send_frame', 'peers_connected', 'guard_term_of',
  'group_version', 'wal_append']
  io_link_args += '-Wl,--wrap=blx__' + name
endforeach
test('unit-group-io',
  executable('test-group-io', files('test_io.c'), link_args: io_link_args, kwargs: member_args),
  suite: 'unit', timeout: 120)
