# SPDX-License-Identifier: Apache-2.0
# Members as processes, with data on a disk and real time. Tests that load the machine or measure it
# run alone. The others mostly wait, and run beside each other.
live_env = environment({'BLIXARD': blixard_exe.full_path()})
if dep_http.found()
  live_env.set('BLX_HAS_HTTP', '1')
endif
if with_bench
  live_env.set('BLIXARD_BENCH', blixard_bench.full_path())
endif
lib_live = static_library('blx-test-live', files('live.c', 'load.c', '../support/port.c'),
  include_directories: inc_tests, dependencies: [dep_blixard, dep_jansson, dep_threads])
foreach name : ['kill', 'partition', 'rotate', 'rules']
  test('live-' + name,
    executable('live-' + name, files(name + '.c'), include_directories: inc_tests, link_with: lib_live,
      dependencies: [dep_blixard, dep_jansson, dep_threads]),
    env: live_env, depends: blixard_exe, suite: 'live', is_parallel: false, timeout: 180)
endforeach
if with_bench
  test('live-bench', find_program('bench.sh'), suite: ['live', 'all'], is_parallel: false, timeout: 900,
    env: {'BLIXARD': blixard_exe.full_path(), 'BLX_BENCH_BUILD': meson.project_build_root()},
    depends: blixard_exe)
  test('live-bench_gray', find_program('bench_gray.sh'), suite: ['live', 'all'], is_parallel: false, timeout: 600,
    env: {'BLIXARD': blixard_exe.full_path(), 'BLX_BENCH_BUILD': meson.project_build_root()},
    depends: [blixard_exe, bench_load, bench_disk])
  test('live-bench_harmless', find_program('bench_harmless.sh'), suite: 'live', env: {'BLIXARD': 'none'})
endif
live_link = executable('link', files('rig/link.c'))
live_env.set('LINK', live_link.full_path())
test('live-links', find_program('links.sh'), env: live_env, depends: [blixard_exe, live_link],
  suite: 'live', is_parallel: false, timeout: 180)
test('live-link_faults', find_program('link_faults.sh'), env: live_env, depends: blixard_exe,
  suite: ['live', 'all'], timeout: 1500)
test('live-failover', find_program('failover.sh'), env: live_env, depends: [blixard_exe, live_link],
  suite: 'live', is_parallel: false, timeout: 240)
live_units = executable('live-units', files('units.c'), dependencies: [dep_blixard, dep_threads])
test('live-units', find_program('units.sh'), suite: 'live', timeout: 120,
  env: {'BLIXARD': blixard_exe.full_path(), 'UNITS': live_units.full_path()}, depends: live_units)
live_bank = executable('live-bank', files('bank.c'), dependencies: [dep_blixard, dep_threads])
test('live-bank', find_program('bank.sh'), suite: 'live', is_parallel: false, timeout: 240,
  env: {'BLIXARD': blixard_exe.full_path(), 'BANK': live_bank.full_path()},
  depends: [blixard_exe, live_bank])
if with_examples
  test('live-tinyblix', find_program('tinyblix.sh'), suite: ['live', 'all'], is_parallel: false, timeout: 120,
    env: {'BLIXARD': blixard_exe.full_path(), 'TINYBLIX': examples['tinyblix'].full_path()},
    depends: [blixard_exe, examples['tinyblix']])
endif
test('live-schema', find_program('schema.sh'), suite: 'live', timeout: 240,
  env: live_env, depends: blixard_exe)
beat = executable('beat', files('beat.c'), dependencies: [dep_systemd])
has_browser = dep_http.found() and find_program('chromedriver', required: false).found()
live_env.set('BEAT', beat.full_path())
live_env.set('BLIXARD_HELPER', helper_exe.full_path())
alone = ['services', 'guard'] + (has_browser ? ['page'] : [])
foreach name : alone + ['managers', 'overtime', 'doctor_hosts', 'forged', 'drain', 'sandbox',
  'rounds', 'services_sharded', 'channels', 'region_services', 'deploy', 'jobs', 'kinds', 'clone', 'recover_data',
  'overdue_stop', 'failed_nodes', 'restore_list']
  test('live-' + name, find_program(name + '.sh'), env: live_env,
    depends: [blixard_exe, beat, helper_exe],
    suite: name in ['page', 'managers', 'overtime', 'doctor_hosts', 'failed_nodes', 'restore_list'] ? ['live', 'all'] : 'live',
    is_parallel: name not in alone, timeout: 240)
endforeach
slow_disk = shared_module('slow-disk', files('rig/slow_disk.c'), dependencies: cc.find_library('dl', required: false))
live_env.set('SLOW_DISK_LIBRARY', slow_disk.full_path())
if get_option('b_sanitize') == 'none' # their run-time library must be the first that is loaded
  test('live-hung_disk', find_program('hung_disk.sh'), env: live_env, depends: [blixard_exe, slow_disk],
    suite: dep_http.found() ? 'live' : ['live', 'all'], timeout: 240)
  test('live-doctor_disks', find_program('doctor_disks.sh'), env: live_env,
    depends: [blixard_exe, helper_exe, slow_disk], suite: ['live', 'all'], timeout: 600)
endif
foreach name, args : {'vm_volumes': [], 'vm_volumes-all': ['all']}
  test('live-' + name, find_program('vm_volumes.sh'), args: args,
    env: {'BLIXARD': blixard_exe.full_path(), 'BLIXARD_HELPER': helper_exe.full_path(),
      'AGENTD': agentd_exe.full_path()},
    depends: [blixard_exe, agentd_exe, helper_exe], suite: ['live', 'all'], timeout: 240)
endforeach
test('live-agentd', find_program('agentd.sh'),
  env: {'BLIXARD': blixard_exe.full_path(), 'AGENTD': agentd_exe.full_path(), 'BEAT': beat.full_path()},
  depends: [blixard_exe, agentd_exe, beat], suite: 'live', timeout: 240)
serve = executable('serve', files('serve.c'), dependencies: [dep_systemd])
if dep_curl.found()
  test('live-checks', find_program('checks.sh'),
    env: {'BLIXARD': blixard_exe.full_path(), 'AGENTD': agentd_exe.full_path(), 'SERVE': serve.full_path()},
    depends: [blixard_exe, agentd_exe, serve], suite: ['live', 'all'], is_parallel: false, timeout: 240)
  test('live-ports', find_program('ports.sh'),
    env: {'BLIXARD': blixard_exe.full_path(), 'AGENTD': agentd_exe.full_path(), 'SERVE': serve.full_path()},
    depends: [blixard_exe, agentd_exe, serve], suite: 'live', timeout: 240)
endif
if dep_mnl.found()
  foreach part : ['units', 'link', 'lease']
    test('live-fitness-' + part, find_program('fitness.sh'), args: [part],
      env: {'BLIXARD': blixard_exe.full_path(), 'AGENTD': agentd_exe.full_path()},
      depends: [blixard_exe, agentd_exe], suite: 'live', timeout: 240)
  endforeach
  test('live-vip', find_program('vip.sh'),
    env: {'BLIXARD': blixard_exe.full_path(), 'AGENTD': agentd_exe.full_path()},
    depends: [blixard_exe, agentd_exe], suite: ['live', 'all'], timeout: 240)
  test('live-address', find_program('address.sh'),
    env: {'BLIXARD': blixard_exe.full_path(), 'AGENTD': agentd_exe.full_path()},
    depends: [blixard_exe, agentd_exe], suite: 'live', timeout: 240)
endif
if dep_dns.found() and dep_http.found()
  test('live-verdict', find_program('verdict.sh'), env: live_env, depends: blixard_exe,
    suite: 'live', timeout: 300)
  test('live-discovery', find_program('discovery.sh'), env: live_env, depends: blixard_exe,
    suite: 'live', timeout: 240)
endif
if with_examples
  test('live-render', find_program('render.sh'), suite: 'live', timeout: 240,
    env: {'BLIXARD': blixard_exe.full_path(), 'TENANTS': examples['tenants'].full_path()},
    depends: [blixard_exe, examples['tenants']])
endif
test('live-stay', find_program('stay.sh'),
  env: {'BLIXARD': blixard_exe.full_path(), 'AGENTD': agentd_exe.full_path()},
  depends: [blixard_exe, agentd_exe], suite: 'live', timeout: 240)
if dep_dns.found()
  test('live-dns_forward', find_program('dns_forward.sh'), env: live_env, depends: blixard_exe,
    suite: 'live', timeout: 120)
  test('live-setup_network', find_program('setup_network.sh'),
    env: {'BLIXARD': blixard_exe.full_path(), 'AGENTD': agentd_exe.full_path()},
    depends: [blixard_exe, agentd_exe], suite: ['live', 'all'], timeout: 300)
endif
test('live-fence_agents', find_program('fence_agents.sh'),
  env: {'BLIXARD': blixard_exe.full_path(), 'AGENTD': agentd_exe.full_path()},
  depends: [blixard_exe, agentd_exe], suite: 'live', timeout: 300)
foreach name, suite : {'data_check': ['live', 'all'], 'data_copy': 'live', 'apply_data': ['live', 'all']}
  test('live-' + name, find_program(name + '.sh'), suite: suite, timeout: 240,
    env: {'BLIXARD': blixard_exe.full_path(), 'AGENTD': agentd_exe.full_path(),
      'BLIXARD_HELPER': helper_exe.full_path()},
    depends: [blixard_exe, agentd_exe, helper_exe])
endforeach
foreach name : ['vm_abilities', 'vm_unready']
  test('live-' + name, find_program(name + '.sh'), suite: 'live', timeout: 240,
    env: {'BLIXARD': blixard_exe.full_path(), 'AGENTD': agentd_exe.full_path(),
      'BLIXARD_HELPER': helper_exe.full_path()},
    depends: [blixard_exe, agentd_exe, helper_exe])
endforeach
test('live-inputs', find_program('inputs.sh'),
  env: {'BLIXARD': blixard_exe.full_path(), 'AGENTD': agentd_exe.full_path()},
  depends: [blixard_exe, agentd_exe], suite: 'live', timeout: 240)
if dep_yaml.found()
  test('live-apply', find_program('apply.sh'), env: {'BLIXARD': blixard_exe.full_path()},
    depends: blixard_exe, suite: 'live', timeout: 240)
  test('live-migration-job', find_program('migration_job.sh'), env: {'BLIXARD': blixard_exe.full_path()},
    depends: blixard_exe, suite: 'live', timeout: 240)
endif
# A guest for the tests of microVMs, if "scripts/deps all" has unpacked its parts.
guest_parts = meson.project_source_root() / 'build-tools' / 'guest'
has_guest = (import('fs').is_dir(guest_parts) and
  find_program('qemu-system-x86_64', required: false).found())
if has_guest
  guest = custom_target('guest', output: ['guest-kernel', 'guest-initrd'],
    command: [find_program('rig/guest.sh'), guest_parts, '@OUTDIR@'],
    depend_files: files('rig/stamp.c'), build_by_default: false)
  guest_env = {'BLIXARD': blixard_exe.full_path(), 'BLIXARD_HELPER': helper_exe.full_path(),
    'GUEST_KERNEL': guest[0].full_path(), 'GUEST_INITRD': guest[1].full_path()}
  foreach name : ['hypervisor', 'microvm_units', 'vms', 'vm_faults']
    test('live-' + name, find_program(name + '.sh'), env: guest_env + {'AGENTD': agentd_exe.full_path()},
      depends: [blixard_exe, agentd_exe, helper_exe, guest], suite: ['live', 'all'], is_parallel: false,
      timeout: 480)
  endforeach
  test('live-enforce', find_program('enforce.sh'), env: guest_env + {'GUEST_PARTS': guest_parts},
    depends: [blixard_exe, guest], suite: ['live', 'all'], is_parallel: false, timeout: 700)
endif
test('live-vm_copies', find_program('vm_copies.sh'),
  env: {'BLIXARD': blixard_exe.full_path(), 'BLIXARD_HELPER': helper_exe.full_path(),
    'AGENTD': agentd_exe.full_path()},
  depends: [blixard_exe, agentd_exe, helper_exe], suite: ['live', 'all'], timeout: 240)
test('live-lock_tree', find_program('lock_tree.sh'), env: live_env, depends: blixard_exe,
  suite: 'live', timeout: 180)
test('live-stamps', find_program('stamps.py'), args: ['--selftest'], suite: 'live')
test('live-beats', find_program('beats.py'), args: ['--selftest'], suite: 'live')
drbd_member = executable('drbd-member', files('drbd_member.c'),
  include_directories: [inc_public, inc_lib], link_with: blixard_layers,
  dependencies: ops_deps + [dep_raft, dep_uv, dep_systemd])
test('live-drbd', find_program('drbd.sh'),
  env: {'BLIXARD': blixard_exe.full_path(), 'MEMBER': drbd_member.full_path()},
  depends: [blixard_exe, drbd_member], suite: 'live', timeout: 180)
alone = ['demo', 'demo_user', 'watch', 'lease_expiry', 'record', 'place']
foreach name : alone + ['full_disk', 'bad_input', 'membership', 'grow', 'views', 'nodes', 'ca', 'tls',
  'acl', 'change_over', 'client', 'impostor', 'rotate_killed', 'tokens', 'alone', 'doctor', 'recover_shards',
  'autopilot', 'backup', 'backup_schedule', 'damage', 'diverge', 'follower', 'services_no_quorum', 'shards',
  'failover_time', 'timeline', 'why', 'zones', 'by_hand', 'limits', 'trace', 'sql', 'cut', 'leases', 'locks',
  'lagging', 'recover_watermark'
  ] + (dep_http.found() ? ['metrics'] : []) + (dep_curses.found() ? ['top'] : [])
  test('live-' + name, find_program(name + '.sh'), env: live_env, depends: blixard_exe,
    # On full disks, each of some 60 puts may wait a second for a snapshot to free a segment.
    suite: name == 'demo_user' ? ['live', 'all'] : 'live', is_parallel: name not in alone,
    timeout: name == 'full_disk' ? 420 : 180)
endforeach
test('live-access_restart', find_program('access_restart.sh'), env: live_env, depends: blixard_exe,
  suite: 'live', timeout: 300)
test('live-ride_out', find_program('ride_out.sh'), env: live_env, depends: blixard_exe,
  suite: ['live', 'all'], timeout: 300)
test('live-join_rights', find_program('join_rights.sh'), env: live_env, depends: blixard_exe,
  suite: 'live', is_parallel: true, timeout: 300)
test('live-rebuild', find_program('rebuild.sh'), env: live_env, depends: blixard_exe,
  suite: ['live', 'all'], timeout: 300)
test('live-region_fence', find_program('region_fence.sh'), env: live_env, depends: blixard_exe,
  suite: 'live', timeout: 300)
foreach mode, suites : {'plain': ['live', 'all'], 'shards': ['live']}
  test('live-region_diff-' + mode, find_program('region_diff.sh'), args: [mode], env: live_env,
    depends: blixard_exe, suite: suites, timeout: 300)
endforeach
test('live-recover_group', find_program('recover_group.sh'), env: live_env, depends: blixard_exe,
  suite: 'live', timeout: 240)
test('live-recover_group-4', find_program('recover_group.sh'), depends: blixard_exe,
  env: {'BLIXARD': blixard_exe.full_path(), 'REPLICAS': '4'}, suite: ['live', 'all'], timeout: 240)
foreach name, suites : {'recover_advice': ['live'], 'recover_group_refused': ['live', 'all'],
    'recover_group_leaving': ['live', 'all']}
  test('live-' + name, find_program(name + '.sh'), env: live_env, depends: blixard_exe,
    suite: suites, timeout: 300)
endforeach
test('live-split_brain', find_program('split_brain.sh'), args: 'short', env: live_env, depends: blixard_exe,
  suite: 'live', timeout: 120)
foreach name, plain : {'tls': '', 'plain': '1'}
  test('live-split_brain-' + name, find_program('split_brain.sh'),
    env: {'BLIXARD': blixard_exe.full_path(), 'PLAIN': plain}, depends: blixard_exe, suite: ['live', 'all'], timeout: 300)
endforeach
test('live-restore_returns', find_program('restore_returns.sh'), env: live_env, depends: [blixard_exe, beat, helper_exe],
  suite: ['live', 'all'], timeout: 600)
subdir('fence')
subdir('systemd')
subdir('operations')
subdir('debian')
subdir('judge')
subdir('verbs')
subdir('surroundings')
subdir('nemesis')
if with_examples
  subdir('examples')
endif
