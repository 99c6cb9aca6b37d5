# SPDX-License-Identifier: Apache-2.0
# The public calls against a machine in the same process: no cluster, no loop. Of node/ only
# the lists take part; the rest of a member is what fake.c plays.
api_fake = static_library('blx-test-fake',
  files('fake.c', '../../../../lib/store/request/list.c', '../../../../lib/cluster/serve/list.c',
    '../../../../lib/client/api/bind.c', '../../../../lib/client/api/store.c',
    '../../../../lib/client/api/read.c', '../../../../lib/client/api/refusal.c', '../../../../lib/client/api/write.c', '../../../../lib/client/api/txn.c',
    '../../../../lib/client/api/txn_result.c', '../../../../lib/client/api/list.c', '../../../../lib/client/api/list_read.c', '../../../../lib/client/handle/client.c',
    '../../../../lib/client/api/vet.c', '../../../../lib/client/handle/alarm.c',
    '../../../../lib/client/handle/op.c', '../../../../lib/core/os/cancel.c', '../../../../lib/client/handle/task.c',
    '../../../../lib/core/os/process.c', '../../../../lib/client/handle/root.c',
    '../../../../lib/client/handle/session.c', '../../../../lib/client/handle/waiter.c', '../../../../lib/core/os/fd.c', '../../../../lib/core/os/thread.c',
    '../../../../lib/store/request/protocol.c', '../../../../lib/store/request/op.c'),
  include_directories: [inc_public, inc_lib, inc_tests],
  dependencies: [dep_criterion, dep_raft, dep_threads])
foreach name : ['write', 'read', 'txn', 'list']
  test('unit-api-' + name,
    executable('test-api-' + name, files('test_' + name + '.c'),
      include_directories: [inc_public, inc_lib, inc_tests],
      link_with: [api_fake, lib_machine, lib_record, lib_store, lib_base, lib_test_support],
      dependencies: [dep_criterion, dep_raft, dep_threads]),
    suite: 'unit')
endforeach
test('unit-api-watch',
  executable('test-api-watch', files('test_watch.c'), kwargs: member_args),
  suite: 'unit', timeout: 120)
foreach name : ['async', 'call', 'channel', 'enroll', 'host_loop', 'log', 'memory', 'region',
  'root', 'save', 'shard_abuse', 'shard_contention',
  'shard_read', 'shard_services', 'shard_watch', 'sql', 'texts', 'ttl', 'view', 'watch_call',
  'watch_initial']
  test('unit-api-' + name.replace('_', '-'),
    executable('test-api-' + name, files('test_' + name + '.c'),
      c_args: dep_systemd.found() ? '-DWITH_SYSTEMD' : [], kwargs: one_args),
    suite: 'unit', timeout: 120)
endforeach
test('unit-api-pair',
  executable('test-api-pair', files('pair_rig.c', 'test_pair.c', 'test_pair_client.c'),
    kwargs: one_args),
  suite: 'unit', timeout: 120)
test('unit-api-cut',
  executable('test-api-cut', files('test_cut.c'),
    link_args: '-Wl,--wrap=blx__errand_command,--wrap=blx__cut_pins_add', kwargs: one_args),
  suite: 'unit', timeout: 120)
test('unit-api-watch-start',
  executable('test-api-watch-start', files('test_watch_start.c'),
    link_args: '-Wl,--wrap=blx__client_start,--wrap=blx__watches_add', kwargs: one_args),
  suite: 'unit', timeout: 120)
# Every public function in every state: the table is written from the headers.
states_table = custom_target('states_table.c', output: 'states_table.c',
  input: ['states_table.py', '../../../../lib/libblixard.sym'],
  depend_files: public_headers + ops_headers,
  command: [find_program('python3'), '@INPUT0@', meson.project_source_root() / 'include',
    '@INPUT1@', '@OUTPUT@'])
foreach name : ['states', 'cancel']
  test('unit-api-' + name,
    executable('test-api-' + name, files('test_' + name + '.c', 'states.c'), states_table,
      kwargs: one_args),
    suite: 'unit', timeout: 120)
endforeach
