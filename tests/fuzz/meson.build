# SPDX-License-Identifier: Apache-2.0
# One program with all targets replays the committed inputs in every build. Another one adds
# libFuzzer, which needs clang and -Dfuzz=true; see scripts/fuzz.
fuzz_names = ['agentd', 'allow', 'applyfile', 'calendar', 'template',
  'checkpoint', 'clifile', 'command', 'conn', 'handover', 'hello', 'json', 'keys', 'ledger', 'manifest', 'package',
  'path', 'record', 'related', 'reports',
  'region', 'request', 'rights', 'rule', 'runner', 'setting', 'shard', 'snapshot', 'sql', 'stamp',
  'text', 'token', 'txnfile', 'value', 'wal', 'watermark', 'wire']
fuzz_sources = files('fuzz_pair.c', 'fuzz_txn.c', 'run.c', 'seed.c', 'targets.c', '../support/scarce.c',
  '../support/faulty_files.c', '../support/manual_loop.c', '../unit/cluster/wal/fake.c',
  '../../cli/shell/words.c', '../../daemons/helper/facts.c',
  '../../daemons/helper/facts_command.c', '../../daemons/helper/script.c')
foreach name : fuzz_names
  fuzz_sources += files(name + '.c')
endforeach
fuzz_layers = [lib_ops, lib_sim, lib_region, lib_shard, lib_serve, lib_offline, lib_agentd, lib_vm_host,
  lib_host, lib_check, lib_leader, lib_member] + lib_workload_calls + [lib_kit, lib_api, lib_client, lib_group,
  lib_net, lib_raft, lib_sql, lib_snapshot, lib_wal, lib_watch,
  lib_host_decide, lib_migration_scheduler, lib_scheduler, lib_placement, lib_plan, lib_machine, lib_request,
  lib_rpc, lib_units, lib_os, lib_record, lib_store, lib_base]
fuzz_deps = [dep_raft, dep_uv, dep_sqlite, dep_jansson, dep_systemd, dep_openssl, dep_threads]
lib_fuzz = static_library('blx-fuzz', fuzz_sources,
  include_directories: [inc_public, inc_lib, inc_tests, include_directories('../../cli',
    '../../cli/frame', '../../lib/core/base/spelling', '../../cli/shell')],
  dependencies: fuzz_deps)

fuzz_replay = executable('fuzz-replay', files('replay.c'),
  include_directories: [inc_public, inc_lib], link_with: [lib_fuzz] + fuzz_layers,
  dependencies: fuzz_deps)
foreach name : fuzz_names
  test('fuzz-' + name, fuzz_replay, args: [name, meson.current_source_dir() / 'corpus' / name],
    # Also with one of some twenty allocations failing; with each one where replicas could differ.
    env: {'BLX_FUZZ_FAILING': name == 'command' ? '100000' : '20'}, suite: 'fuzz', timeout: 120)
endforeach

if get_option('fuzz')
  executable('fuzz', files('libfuzzer.c'),
    include_directories: [inc_public, inc_lib], link_with: [lib_fuzz] + fuzz_layers,
    link_args: '-fsanitize=fuzzer', dependencies: fuzz_deps)
endif
