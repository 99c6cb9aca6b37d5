# SPDX-License-Identifier: Apache-2.0
# The simulator is the library's own code with another outside. It is linked so that calls between
# the library's files can be led through mutate.c, which plants faults for the checkers to find.
sim_taps = ['blx__machine_apply', 'blx__machine_restore', 'blx__reads_add', 'blx__read_lease_ns', 'blx__reads_current_within',
  'blx__fence_ns', 'blx__service_revoke', 'blx__hosts_take', 'blx__hosts_taken', 'blx__callers_record', 'blx__watch_fill', 'blx__leases_pass', 'blx__view_change',
  'blx__wal_append', 'blx__wal_set_hard_state', 'blx__guard_create', 'raft_set_snapshot_trailing', 'blx__rules_admit', 'blx__agent_find_strays', 'blx__plan_departed',
  'blx__checkpoints_end', 'blx__handover_encode_silence',
  'blx__node_may_claim', 'blx__node_may_run', 'blx__service_give', 'blx__service_leave',
  'blx__access_check', 'blx__machine_admit', 'blx__format', 'blx__format_items', 'blx__ext_put', 'blx__peers_note_no_group',
  'blx__peers_trust', 'blx__peer_is_proved', 'blx__conn_heard_ns', 'blx__io_believes',
  'blx__disk_memory', 'blx__record_decode', 'blx__plan_pilot',
  'blx__beat_poll', 'blx__errand_command', 'blx__ledger_put', 'blx__ledger_is_locked', 'blx__decision_for',
  'blx__group_has_released',
  'blx__holdings_custody', 'blx__callers_merge', 'blx__machine_change', 'blx__commit_has_order',
  'blx__io_on_frame', 'blx__agent_take_epoch', 'blx__scene_has_lapsed', 'blx__catalog_slot', 'blx__use_key_is',
  'blx__history_create', 'blx__history_next', 'blx__region_check_write', 'blx__fork_fate', 'blx__cargo_get',
  'blx__fence_is_complete', 'blx__arrivals_add_history', 'getpid', 'geteuid', 'blx_id_make',
  'blx__scene_is_clear', 'blx__hand_put', 'blx__plan_migrations', 'blx__agent_step', 'blx__vm_job_begin',
  'blx__vm_job_create', 'blx__scene_is_fenced', 'blx__hand_note_failure', 'blx__vm_fit',
  'blx__guard_diverge', 'blx__compare_tick', 'blx__rollback_on_link',
  'blx__boot_open', 'blx__boot_is_fenced',
  'blx__clock_believe', 'blx__checkpoints_tick', 'blx__checkpoints_clear', 'blx__request_move', 'blx__saves_fresh',
  'blx__fold', 'blx__plan_is_halted', 'blx__fence_is_confirmed', 'blx__restore_is_waiting',
  'blx__readiness_note',
  'blx__vip_why_leave', 'blx__copies_can_spare', 'blx__rollout_check', 'blx__deployment_decode', 'blx__deployment_add_version',
  'blx__stay_awaits_host', 'blx__plan_stay', 'blx__stay_state_of', 'blx__agent_wish_of', 'blx__stay_waiver_of',
  'blx__colocation_begin',
  'blx__fencing_bars_lease', 'blx__fencing_end',
  'blx__run_observe',
  'blx__service_is_ready', 'blx__stay_keeps_unit',
  'blx__secret_put_check',
  'blx__comeback_note', 'blx__comeback_plan',
  'blx__address_link_find', 'blx__address_add', 'blx__address_remove', 'blx__address_announce',
  'blx__sweep_backstop_ms', 'blx__address_state_read', 'blx__address_state_write',
  'blx__hold_follow', 'blx__hold_has', 'blx__hold_now_ns', 'blx__hold_boot_ns',
  'blx__suspended_ns',
  'blx__hand_choose', 'blx__service_passes_check', 'blx__agent_start_may_wait',
  'blx__prober_create', 'blx__prober_destroy', 'blx__probe_begin', 'blx__probe_result', 'blx__probe_release',
  'blx__lease_may_renew', 'blx__attestation_update', 'blx__health_unkept', 'blx__fitness_note', 'blx__list_choose',
  'sim_cluster_link_all', 'sim_net_reset', 'blx__group_age_ms', 'blx__group_replica_age_ms',
  'blx__colocation_fits', 'blx__colocation_end',
  'blx__data_judge', 'blx__data_next_stamp', 'blx__data_fate_of', 'blx__data_copy_is_final', 'blx__data_copy_undo',
  'blx__gates_are_confirmed']
# Those of mutate_liveness.c.
sim_taps += ['blx__step_down_tick', 'blx__disk_is_unfit', 'blx__prefer_standing', 'blx__speed_assess', 'blx__disk_election_sync_ms',
  'blx__commit_wait_tick', 'blx__remote_search_on_failure', 'blx__probation_judge']
# Those of mutate_stories.c.
sim_taps += ['blx__removal_v5_admits', 'blx__tend_tick', 'blx__beat_report_put', 'blx__life_called',
  'blx__group_ack_update',
  'blx__group_offer_again', 'blx__beat_hear', 'blx__calls_init', 'blx__server_on_peer_gone', 'blx__response_outcome',
  'blx__group_raise_latest', 'blx__io_remove_older', 'blx__wal_find_block_sync', 'blx__disk_tick',
  'blx__io_install_refuse', 'blx__peers_instance', 'blx__peer_hear_known', 'blx__conn_ping', 'blx__set_aside_write',
  'blx__group_time_ms', 'blx__wal_stats_get', 'blx__look_may_start_early', 'blx__custody_next_move',
  'blx__io_install_begin', 'blx__io_recorded_file', 'blx__disk_monitor_admits', 'blx__speed_report_encode',
  'blx__disk_majority_is_slow']
kept_db_link_args = ['-Wl,--wrap=blx__db_open_write,--wrap=blx__db_exec,--wrap=blx__db_prepare',
  '-Wl,--wrap=blx__db_close,--wrap=sqlite3_finalize']
sim_link_args = kept_db_link_args + oracle_link_args
foreach name : sim_taps
  sim_link_args += '-Wl,--wrap=' + name
endforeach
sim_libs = blixard_layers + [lib_sim]
sim_deps = [dep_raft, dep_systemd, dep_uv, dep_sqlite, dep_jansson, dep_openssl, dep_threads]
# Without libsystemd, the library has no keeper of addresses, and explains no end of a unit.
sim_keeper = dep_systemd.found() ? [] : files('../../lib/systemd/units/address/keeper.c',
  '../../lib/systemd/units/address/state.c', '../../lib/systemd/units/unit_cause.c')
blixard_sim = executable('blixard-sim', sim_keeper,
  files('acks.c', 'admin.c', 'allocator.c', 'answers.c', 'author.c', 'checks.c', 'cluster.c', 'decoded.c', 'feed.c', 'forger.c', 'formats.c', 'grower.c', 'guest.c', 'history.c', 'impostor.c',
    'kept_db.c', 'lincheck.c', 'main.c', 'manager.c', 'meddler.c', 'member.c', 'mutate.c', 'mutate_vm.c', 'nemesis.c', 'operators.c',
    'address.c', 'calls.c', 'comeback.c', 'invariants.c', 'user.c', 'readiness.c', 'secrets.c', 'timetable.c',
    'decoded_deployment.c', 'deployer.c', 'mutate_copies.c',
    'operators_settled.c', 'piloted.c', 'plan.c',
    'pool.c', 'replacer.c', 'run.c', 'runner.c', 'stage.c', 'starters.c', 'story.c', 'strangers.c', 'tenants.c', 'upgrader.c',
    'availability_vm.c', 'vm_drill.c',
    'vm_checks.c', 'vm_helper.c', 'vm_operators.c', 'vm_process.c', 'vm_settled.c', 'vm_targets.c', 'vm_unit.c', 'vms.c',
    'books.c', 'groups.c', 'groups_calm.c', 'lag.c', 'mutate_groups.c', 'rivals.c', 'sharder.c', 'surveys.c', 'tellers.c', 'truth.c',
    'mutate_regions.c', 'region_bank.c', 'region_checks.c', 'region_operator.c', 'regions.c',
    'finale.c', 'guard.c', 'host_faults.c', 'jobs.c', 'mutate_hosts.c', 'packages.c', 'service_unit.c', 'shutdown.c',
    'consumers.c', 'handles.c', 'watch_judge.c',
    'options.c',
    'gray.c', 'gray_choice.c', 'liveness.c', 'liveness_counts.c', 'liveness_leases.c', 'liveness_services.c',
    'liveness_status.c', 'liveness_store.c', 'mutate_liveness.c',
    'service_program.c', 'systemd.c', 'unit_kinds.c', '../support/unit_table.c', '../support/unit_trial.c',
    'backup_file.c', 'cloner.c', 'dataset_scenarios.c', 'disaster.c', 'overlaps.c', 'scenarios.c',
    'mutate_disks.c', 'mutate_stories.c', 'restorer.c', 'stage_disk.c', 'stage_faults.c', 'stage_groups.c', 'stage_watch.c',
    'backups.c', 'long_lease.c', 'lost_group.c', 'mutate_upkeep.c', 'origin.c', 'stops.c', 'upkeep.c', 'wrong_clock.c',
    'colocator.c', 'mutate_stay.c', 'stayer.c',
    'availability.c', 'availability_harm.c', 'availability_recovery.c', 'availability_truth.c',
    'availability_vip.c', 'excuses.c', 'stopwatch.c', 'tally.c',
    'availability_colocation.c', 'availability_waits.c', 'outcomes.c',
    'conditions_groups.c', 'conditions_links.c',
    'conditions.c', 'drills.c', 'host_list.c', 'listeners.c', 'mutate_availability.c', 'outages.c',
    'fence_agents.c', 'parts.c', 'programs.c',
    'region_services.c', 'trespassers.c',
    'data_helper.c', 'data_operator.c', 'data_transfer.c', 'dataset_faults.c', 'dataset_judge.c', 'datasets.c',
    'mutate_data.c', 'replication.c', '../support/fake_data.c',
    '../../lib/ops/admin/host_set.c', '../../lib/ops/base/json_text.c', '../../lib/ops/base/status.c',
    'watchers.c', 'wish.c', 'workload.c', '../plan/oracle.c', '../support/script.c'),
  include_directories: [inc_public, inc_lib],
  # gcc's own copies of pages take several times as long as those of the C library.
  c_args: cc.get_supported_arguments('-mstringop-strategy=libcall'),
  link_with: sim_libs + [lib_testing], link_args: sim_link_args + testing_link_args,
  dependencies: sim_deps)

# live-unit-kinds runs the same table against a real systemd.
test('sim-unit-kinds', blixard_sim, args: ['--unit-kinds', files('unit_kinds.txt')], suite: 'sim')

# The simulator's own parts.
foreach name, sources : {
    'lincheck': ['lincheck.c', 'history.c'],
    'disk': [],
    'hangs': ['jobs.c'],
    'stopwatch': ['stopwatch.c'],
    'tally': ['tally.c', 'excuses.c'],
  }
  test('sim-' + name,
    executable('test-sim-' + name, files(sources + ['test_' + name + '.c']),
      include_directories: [inc_public, inc_lib, inc_tests],
      link_with: sim_libs + [lib_test_support], dependencies: sim_deps + [dep_criterion]),
    suite: 'unit')
endforeach

# It prints the table of excuses.
sim_excuses = executable('sim-excuses', files('excuses.c', 'excuses_main.c'),
  include_directories: [inc_public, inc_lib], link_with: lib_base)
test('sim-excuses', find_program('python3'),
  args: [files('excuses.py'), sim_excuses, meson.project_source_root()], suite: 'unit')

test('sim-author',
  executable('test-sim-author',
    files('author.c', 'test_author.c', '../unit/store/machine/entries.c', '../unit/store/machine/groups.c'),
    include_directories: [inc_public, inc_lib, inc_tests],
    link_with: [lib_machine, lib_record, lib_store, lib_base, lib_test_support],
    dependencies: [dep_criterion, dep_jansson, dep_threads]),
  suite: 'unit')

test('sim-kept-db',
  executable('test-sim-kept-db', files('kept_db.c', 'test_kept_db.c'),
    include_directories: [inc_public, inc_lib, inc_tests],
    link_args: kept_db_link_args,
    link_with: [snapshot_fixture] + sim_libs + [lib_test_support], dependencies: sim_deps + [dep_criterion]),
  suite: 'unit')

# A sanitizer makes each run several times as long, and finds in some dozens what it will: a run is
# one thread, so that there is least for the one of threads to find. Whether planted faults are
# found, no sanitizer changes.
sanitize = get_option('b_sanitize')
plain = sanitize == 'none'
part = {'none': 0, 'address,undefined': 1, 'thread': 2}.get(sanitize, 1)

# Each kind of run has its arguments, its first seed, and its numbers of seeds: with ASan, with TSan and in
# the plain build, all in the tier 'all'; and fresh ones for each commit, which the default tier runs. The tier
# 'ci' runs the first fifth of those with ASan. It repeats none without a sanitizer: most changes give a seed
# another course, so a fixed seed tests the same as a fresh one.
foreach name, kind : {
    'seeds': [[], 1, [40, 40, 800, 20]],
    'twice': [['--twice'], 1, [10, 5, 50, 1]],
    # Two regions: many entries under way, and entries that are not sent again.
    'far': [['--far'], 1, [10, 3, 60, 2]],
    # Services with their managers: one copy at a time, whatever happens.
    'services': [['--services'], 1, [40, 10, 300, 20]],
    'services-twice': [['--services', '--twice'], 1, [2, 1, 30, 1]],
    # A job never runs twice at once, and no run or due time is repeated.
    'jobs': [['--services', '--calendar'], 1, [3, 1, 100, 3]],
    'suspended-jobs': [['--services', '--calendar', '--faults=suspend'], 1, [1, 1, 30, 2]],
    'sharded-jobs': [['--groups', '--services', '--calendar'], 1, [1, 1, 8, 2]],
    # A service that hangs is restarted, and all end up ready or waiting for another.
    'checks': [['--services', '--checks'], 1, [5, 1, 100, 5]],
    # All that a site has, together.
    'site': [['--site'], 1, [3, 1, 6, 32]],
    'site-no-data': [['--site', '--no-data'], 1, [1, 1, 100, 3]],
    'sharded-site': [['--groups', '--site'], 1, [1, 1, 8, 3]],
    # A service that ends on a host that lags in its group does not count as ready.
    'lagging-host': [['--groups', '--site', '--faults=none', '--chaos-ms=3000'], 1, [1, 1, 30, 2]],
    # Rollouts and drains keep the minimum of copies, and a bad version is reverted.
    'rollouts': [['--services', '--copies'], 1, [5, 1, 100, 5]],
    'sharded-rollouts': [['--groups', '--services', '--copies'], 1, [1, 1, 8, 2]],
    # Services and VMs that stay or are in maintenance: never twice, and never stopped by a fault.
    'stay': [['--services', '--stay'], 1, [10, 3, 200, 10]],
    'stay-vms': [['--vms', '--stay'], 1, [3, 1, 60, 2]],
    'stay-sharded': [['--groups', '--services', '--stay'], 1, [1, 1, 16, 2]],
    # Fence agents that fail, hang or answer late: never twice.
    'fence-agents': [['--services', '--stay', '--fence-agents'], 1, [2, 1, 200, 2]],
    # Nothing starts or stops for a program that its host lacks.
    'programs': [['--services', '--copies', '--programs'], 1, [2, 1, 100, 2]],
    'programs-sharded': [['--groups', '--services', '--programs'], 1, [1, 1, 8, 2]],
    # No service of a colocation gets a node while another one runs elsewhere.
    'colocation': [['--services', '--colocation'], 1, [5, 1, 200, 5]],
    'colocation-sharded': [['--groups', '--services', '--colocation'], 1, [1, 1, 16, 2]],
    # VMs with their hypervisors: one guest at a time, never an outdated one, and nothing left over.
    'vms': [['--vms'], 1, [30, 10, 300, 10]],
    # Shards: strictly serializable over all groups, while slots move.
    'groups': [['--groups'], 1, [8, 3, 40, 6]],
    # Each group reads its commands from the shared log again, for its start and for its followers.
    'groups-lean': [['--groups', '--lean'], 41, [3, 1, 12, 2]],
    # Services and VMs in shards, while the rule comes and goes, and single replicas lag.
    'sharded-services': [['--groups', '--services'], 1, [3, 1, 16, 4]],
    'sharded-vms': [['--groups', '--vms'], 1, [2, 1, 8, 2]],
    # Two clusters: a follower shows a prefix of its source, and no write is lost unseen.
    'regions': [['--regions'], 1, [10, 3, 100, 10]],
    # A disk that is full is no reason to end, nor not to start; and what members write does not fill
    # even a small one.
    'full-disk': [['--faults', 'kill,power,stop,partition,full'], 1, [20, 15, 400, 2]],
    'small-disk': [['--faults', 'kill,power,stop', '--disk-bytes', '8388608', '--chaos-ms', '20000'],
      1, [6, 5, 100, 1]],
    # Leases for reads: never stale with clocks within their bound.
    'leases': [['--leases'], 1, [20, 15, 200, 2]],
    # Access rules: what they forbid is not done, also while they change. And nobody is taken for a
    # member without its key.
    'rules': [['--rules'], 1, [20, 15, 200, 2]],
    # Without faults, also not by a copy of all that it has.
    'copies': [['--rules', '--faults=none'], 1, [8, 4, 60, 2]],
    # From one voter to two or three, and back.
    'grow': [['--grow'], 1, [40, 15, 600, 2]],
    # Autopilot: a rolling reboot of three of five keeps the quorum, and all vote again after faults.
    'autopilot': [['--autopilot'], 1, [6, 2, 100, 2]],
    # Disks that go back are noticed and refilled, and a rebuild under faults loses nothing.
    'restores': [['--restores'], 1, [4, 2, 100, 2]],
    'groups-rebuilds': [['--groups', '--restores'], 1, [1, 1, 20, 2]],
    # Graceful stops, a clock that jumps by years, long leases, backups and recoveries.
    'upkeep': [['--upkeep'], 2, [4, 2, 60, 2]],
    # What access rules forbid is done in no group.
    'groups-rules': [['--groups', '--rules'], 1, [2, 1, 30, 2]],
    # Exclusive services never run twice across promotions.
    'regions-services': [['--regions', '--services'], 1, [3, 1, 50, 2]],
    # Faults last and repeat, and a majority with sound disks works all the while.
    'liveness': [['--liveness=any'], 1, [2, 1, 200, 6]],
    'liveness-groups': [['--groups', '--liveness=any'], 1, [1, 1, 60, 2]],
    'liveness-site': [['--site', '--liveness=any'], 1, [1, 1, 60, 2]],
    'liveness-restore': [['--site', '--scenario=restore', '--liveness=any'], 1, [1, 1, 20, 1]],
    'liveness-vms': [['--vms', '--liveness=any'], 1, [1, 1, 60, 2]],
    # A rolling upgrade to a later version of the formats, with ways back while one member is old.
    'upgrade': [['--upgrade'], 1, [20, 15, 400, 2]],
    'upgrade-groups': [['--upgrade', '--groups'], 1, [2, 1, 60, 2]],
    'upgrade-services': [['--upgrade', '--services'], 1, [4, 2, 100, 2]],
  }
  args = kind[0] + ['-j', '2']
  before = kind[1] - 1
  counts = kind[2]
  later = counts[plain ? 2 : 1]
  first = part == 1 ? (counts[0] + 4) / 5 : later
  test('sim-' + name, blixard_sim,
    args: args + ['--seeds', '@0@..@1@'.format(before + 1, before + first)],
    suite: plain ? ['sim', 'all'] : 'sim', timeout: plain ? 900 : 300)
  if part == 1 and counts[0] > first
    test('sim-' + name + '-rest', blixard_sim,
      args: args + ['--seeds', '@0@..@1@'.format(before + first + 1, before + counts[0])],
      suite: ['sim', 'all'], timeout: 900)
  endif
  assert(counts[3] > 0, name + ' needs fresh seeds')
  if plain
    test('sim-' + name + '-fresh', blixard_sim, args: args + ['--fresh', counts[3].to_string()],
      suite: 'sim', timeout: 300)
  endif
endforeach

# A batch with --reach ends as soon as it has reached each part of its scenario, or of all.
if plain
  foreach name, seeds : {'restore': '18..120', 'clone': '1..100', 'reuse': '15..120', 'overlap': '1..100'}
    args = ['--site', '--scenario', name, '--reach', '--seeds', seeds, '-j', '2']
    test('sim-reaches-' + name, blixard_sim, args: args, suite: 'sim', timeout: 300)
    test('sim-reaches-' + name + '-sharded', blixard_sim, args: args + '--groups',
      suite: ['sim', 'all'], timeout: 900)
  endforeach
  test('sim-reaches-all', blixard_sim, args: ['--site', '--reach', '--seeds', '1..600', '-j', '2'],
    suite: ['sim', 'all'], timeout: 900)
endif

if plain
  # The leader gives way with a bad disk, and stays if all disks are alike.
  # Seed 5 has the default election timeout and heartbeat.
  foreach name, seeds : {'hung-disk': '--fresh=2', 'slow-disk': '--fresh=2', 'all-disks-slow': '--seed=5',
      'all-disks-hung': '--seed=5'}
    test('sim-liveness-' + name, blixard_sim, args: ['--liveness', name, '--victim=leader', seeds],
      suite: 'sim', timeout: 300)
  endforeach
  foreach name, mode : {'site': '--site', 'vms': '--vms'}
    test('sim-liveness-sharded-' + name, blixard_sim,
      args: ['--groups', mode, '--liveness=any', '-j', '2', '--seeds', '1..20'], suite: ['sim', 'all'], timeout: 900)
  endforeach
  # A host that keeps losing its lease gives up its services.
  foreach name, seeds : {'slow-disk': '1..2', 'flapping-links': '6..7'}
    test('sim-liveness-owner-' + name, blixard_sim,
      args: ['--services', '--liveness', name, '--victim=follower', '--seeds', seeds], suite: 'sim', timeout: 300)
  endforeach
endif

if plain
  test('sim-repeat', find_program('repeat.sh'), args: blixard_sim, suite: ['sim', 'all'], timeout: 300)
endif

test('sim-vms-crowd', blixard_sim, args: ['--crowd', ['200', '60', '40'][part], '--seed', '1'],
  suite: 'sim', timeout: 300)

# The seeds that have failed once: the file's suffix, the options, and whether the sanitizers run them too.
# Those of a whole site take long.
test('sim-regressions', blixard_sim, args: ['--seeds-file', files('regressions')],
  suite: 'sim', timeout: 300)
foreach name, how : {
  'services': [['--services'], true],
  'checks': [['--services', '--checks'], true],
  'suspension': [['--services', '--checks', '--faults=suspend'], true],
  'colocation': [['--services', '--colocation'], true],
  'vms': [['--vms'], true],
  'sharded-vms': [['--groups', '--vms'], false],
  'rules': [['--rules'], true],
  'upgrade': [['--upgrade'], true],
  'small-disk': [['--faults', 'kill,power,stop', '--disk-bytes', '8388608', '--chaos-ms', '20000'], false],
  'rebuilds': [['--groups', '--restores'], false],
  'colocation-sharded': [['--groups', '--services', '--colocation'], false],
  'sharded': [['--groups', '--services'], false],
  'fence-agents': [['--services', '--stay', '--fence-agents'], false],
  'sharded-site': [['--groups', '--site'], false],
  'clone-sharded': [['--groups', '--site', '--scenario=clone'], false],
  'reuse': [['--site', '--scenario=reuse'], false],
  'reuse-sharded': [['--groups', '--site', '--scenario=reuse'], false],
  'restore': [['--site', '--scenario=restore'], false],
  'restore-sharded': [['--groups', '--site', '--scenario=restore'], false],
  'restore-liveness': [['--site', '--scenario=restore', '--liveness=any'], false],
  'stay-sharded': [['--groups', '--services', '--stay'], false],
  'copies-sharded': [['--groups', '--services', '--copies'], false],
  'programs-sharded': [['--groups', '--services', '--programs'], false],
  'vms-liveness-sharded': [['--groups', '--vms', '--liveness=any'], false],
  'groups': [['--groups'], false],
  'groups-lean': [['--groups', '--lean'], false],
  'regions': [['--regions'], false],
}
  if plain or how[1]
    test('sim-' + name + '-regressions', blixard_sim,
      args: how[0] + ['--seeds-file', files('regressions-' + name)],
      suite: how[0].contains('--site') ? ['sim', 'all'] : 'sim', timeout: 300)
  endif
endforeach
if plain
  test('sim-regions-twice', blixard_sim, args: ['--regions', '--seeds', '1..6', '--twice'], suite: 'sim',
    timeout: 300)
endif

# Each planted fault must be found, by the checker that is there for it. One that is found by one
# run in a thousand is looked for where it was found. Of keep-always, whose window is one commit, no run
# among thousands tells: unit-node-hosts does. NAME@WORD plants a fault again for another checker.
quick_finds = ['empty-data', 'no-commit', 'no-reset', 'sent-data', 'home-last', 'no-step-down', 'unseen-stall',
  'loyal-handle', 'no-probation']
if plain
  foreach name, args : {
      'stale-read': ['linearizable', '1..2000'],
      'early-ack': ['one log', '1..2000'],
      'lying-disk': ['damaged at offset', '1..2000'],
      'apply-twice': ['exactly once', '1..2000'],
      'skip-entry': ['equal states', '1..2000'],
      'skip-event': ['told of revision', '1..2000'],
      'fast-lease': ['before its time', '1..2000'],
      'stale-view': ['a view is not what is there', '1..2000'],
      'forget-vote': ['one leader a term', '1470..4000'],
      'long-lease': ['linearizable', '1..2000', '--leases'],
      'old-age': ['too old', '1..2000', '--leases'],
      # The cures that growing from one voter rests on: the votes of those who do not know that they
      # have one, the lone voter's term, and what those without a vote hear.
      'cure:17': ['liveness', '1..3000', '--grow'],
      'cure:2': ['one log', '1..3000', '--grow', '--faults=power,stall', '--chaos-ms=10000'],
      'cure:26': ['liveness', '2440..8000', '--grow'],
      'no-guard': ['runs on', '1..3000', '--services', '--faults=hang'],
      'short-fence': ['runs on', '1..3000', '--services', '--faults=hang,slow-stop'],
      'stale-report': ['runs on', '1..3000', '--services', '--faults=hang,slow-stop'],
      'no-rules': ['runs on', '1..3000', '--services', '--faults=slow-stop'],
      'keep-strays': ['liveness', '1..3000', '--services'],
      'keep-departed': ['is no member', '1..3000', '--services'],
      'take-node': ['is started on', '1..3000', '--services'],
      'forget-lease': ['is started on', '1..3000', '--services', '--faults=hang'],
      'forget-left': ['runs on', '1..3000', '--services', '--faults=suspend'],
      'no-kernel-kill': ['runs on', '1..300', '--services', '--faults=reloads'],
      'late-start': ['runs on', '1..3000', '--services', '--faults=hang'],
      'clock-handover': ['runs on', '1..300', '--services', '--faults=isolate,transfer'],
      'old-silence': ['runs on', '1..1000', '--services', '--faults=isolate,transfer'],
      'no-boottime': ['runs on', '1..3000', '--services', '--faults=suspend'],
      'no-wait': ['runs on', '1..3000', '--services', '--faults=enabled,isolate'],
      'any-claim': ['is started again', '1..300', '--services', '--calendar'],
      'no-restart': ['its check fails', '1..300', '--services', '--checks', '--faults=none'],
      'no-move': ['is not moved', '1..300', '--services', '--checks', '--faults=none'],
      'hasty-arrival': ['never gets ready', '1..300', '--services', '--checks'],
      'no-order': ['starts before', '1..300', '--services', '--checks'],
      'lasting-address': ['has the address', '1..300', '--site'],
      'no-limit': ['than is promised', '1..300', '--site'],
      'no-sweep': ['may outlast', '1..300', '--site', '--no-data'],
      'no-renewal': ['address is missing', '1..300', '--site', '--faults=none'],
      'no-origin': ['does not return', '1..300', '--site', '--faults=none'],
      'no-share': ['lacks its share', '81..600', '--site', '--faults=none'],
      'plain-secret': ['plain text', '1..30', '--site'],
      'hasty-version': ['counts as complete', '1..300', '--site'],
      'idle-lease': ['recovery: ', '1..30', '--site', '--faults=full', '--chaos-ms=3000'],
      'heard-host': ['recovery: ', '1..30', '--site', '--faults=full', '--chaos-ms=3000'],
      'any-carrier': ['truth: ', '1..30', '--site', '--faults=carrier', '--chaos-ms=3000'],
      'untold-lag': ['truth: ', '1..30', '--groups', '--site', '--faults=none', '--chaos-ms=3000'],
      'idle-lease@sharded': ['recovery: ', '1..30', '--groups', '--site', '--faults=full', '--chaos-ms=3000'],
      'heard-host@sharded': ['recovery: ', '1..30', '--groups', '--site', '--faults=full', '--chaos-ms=3000'],
      'any-carrier@sharded': ['truth: ', '1..30', '--groups', '--site', '--faults=carrier', '--chaos-ms=3000'],
      'ageless': ['the quorum is lost', '33..300', '--services', '--faults=partition,one-way,kill', '--chaos-ms=20000'],
      'no-common-host': ['recovery: ', '1..30', '--services', '--colocation', '--faults=none'],
      'eager-join': ['harm: ', '1..30', '--services', '--colocation', '--faults=none', '--chaos-ms=30000'],
      'no-kept-list': ['harm: ', '1..30', '--site', '--faults=list', '--chaos-ms=3000'],
      'empty-data': ['on an empty directory', '1..100', '--site', '--faults=none', '--chaos-ms=8000'],
      'old-data': ['lacks acknowledged writes', '1..100', '--site', '--faults=none', '--chaos-ms=15000', '--members=1'],
      'no-commit': ['no new stamp', '1..30', '--site', '--faults=none', '--chaos-ms=3000'],
      'no-reset': ['late write', '1..60', '--site', '--faults=isolate', '--chaos-ms=2000', '--members=3'],
      'sent-data': ['lacks acknowledged writes', '1..60', '--site', '--faults=none', '--chaos-ms=2000'],
      'hasty-restore': ['runs on', '11..300', '--site', '--scenario=restore', '--faults=none', '--chaos-ms=9000'],
      'one-boot': ['runs on', '1..300', '--site', '--scenario=clone', '--faults=none', '--chaos-ms=3000'],
      'blind-clone': ['runs on', '1..300', '--site', '--scenario=clone', '--faults=none', '--chaos-ms=3000'],
      'no-maintenance': ['is taken from', '1..300', '--services', '--stay'],
      'no-maintenance@check': ['fails by its check', '1..300', '--services', '--checks', '--stay'],
      'no-stay': ['stops it', '1..300', '--services', '--stay'],
      'no-guard@job': ['runs on', '27..3000', '--services', '--calendar', '--faults=hang'],
      'no-minimum': ['fewer than the minimum', '1..300', '--services', '--copies'],
      'sticky-address': ['fits app.address', '1..100', '--site', '--no-data', '--address', '--faults=carrier', '--chaos-ms=3000', '--members=3', '--clients=1'],
      'short-fence@address': ['u17', '1..300', '--services', '--copies', '--address'],
      'no-revert': ['is not reverted', '1..30', '--services', '--copies', '--faults=none'],
      'alone': ['apart from', '1..100', '--services', '--colocation'],
      'no-waiver': ['runs on', '1..1000', '--services', '--stay', '--faults=isolate,kill,hang', '--chaos-ms=12000'],
      'fenced-lease': ['counted as off', '1..300', '--services', '--fence-agents', '--members=3', '--clients=1', '--faults=isolate', '--chaos-ms=30000'],
      'failed-fence': ['runs on', '1..300', '--services', '--stay', '--fence-agents', '--members=3', '--clients=1', '--faults=isolate', '--chaos-ms=30000'],
      'drop-waiver': ['without a waiver', '1..300', '--services', '--stay'],
      'self-waiver': ['without a waiver', '1..300', '--services', '--stay'],
      'early-return': ['without a waiver', '1..300', '--services', '--stay'],
      'stale-note': ['without a waiver', '1..300', '--services', '--stay'],
      'no-condition': ['without a waiver', '1..300', '--services', '--stay'],
      'early-start': ['runs on', '1..3000', '--vms'],
      'early-free': ['is freed', '1..3000', '--vms'],
      'any-hash': ['another hash', '1..3000', '--vms'],
      'open-gate': ['outdated memory', '1..3000', '--vms'],
      'stale-copy': ['outdated memory', '1..3000', '--vms'],
      'unsent': ['outdated memory', '1..3000', '--vms'],
      'hide-reboot': ['has lost its guest', '1..3000', '--vms'],
      'forget-target': ['has failed to start it', '1..3000', '--vms'],
      'lose-kvm': ['has KVM, and the leader', '1..3000', '--vms'],
      'no-reset@vms': ['late write', '1..60', '--vms', '--faults=isolate', '--chaos-ms=3000'],
      'no-wake': ['truth: ', '1..100', '--vms', '--faults=none'],
      'no-failover': ['recovery: ', '1..30', '--vms', '--faults=power', '--chaos-ms=3000'],
      'reboot-guest': ['harm: ', '1..30', '--vms', '--faults=kill'],
      'late-handover': ['is paused on', '1..30', '--vms', '--faults=none'],
      'forget-rights': ['without the right', '1..3000', '--rules'],
      'late-rights': ['without the right', '1..3000', '--rules'],
      'any-key': ['lets it in', '1..3000', '--rules'],
      'deaf': ['lets it in', '1..300', '--rules', '--faults=none'],
      'lost-decision': ['atomic', '8..1000', '--groups'],
      'early-unlock': ['not serializable', '1..1000', '--groups'],
      'blind-read': ['not serializable', '10..1000', '--groups'],
      'late-abort': ['atomic', '120..1000', '--groups'],
      'stale-map': ['not serializable', '1..1000', '--groups'],
      'no-freeze': ['two groups', '1..1000', '--groups'],
      'lost-sessions': ['exactly once', '34..1000', '--groups'],
      'no-resolver': ['old lock', '7..1000', '--groups'],
      'one-phase': ['has left the cluster', '1..300', '--groups', '--faults=members,partition,kill'],
      'dead-home': ['takes no write', '1..1000', '--groups'],
      'home-last': ['starved', '8..300', '--groups', '--faults=none', '--chaos-ms=500'],
      'any-epoch': ['the gate of', '1..1000', '--groups', '--services', '--faults=hang'],
      'no-lapse': ['runs on', '5..1000', '--groups', '--services'],
      'no-doubt': ['the gate of', '16..1000', '--groups', '--services'],
      'no-uses': ['exceed the capacity', '1..100', '--groups', '--crowd=40'],
      'stream-gap': ['has a gap', '1..300', '--regions'],
      'old-epoch': ['fenced', '1..300', '--regions'],
      'half-deal': ['over groups', '1..300', '--regions'],
      'blind-diff': ['diff', '1..300', '--regions'],
      'early-fence': ['fence confirmed', '1..300', '--regions'],
      'short-lease': ['full time', '1..300', '--regions'],
      'hasty-pilot': ['lost the quorum', '33..600', '--autopilot'],
      'no-receipts': ['went back unnoticed', '1..300', '--restores'],
      'any-clock': ['wrong clock', '1..100', '--upkeep'],
      'no-checkpoint': ['long lease', '1..100', '--upkeep'],
      'old-checkpoint': ['before its time', '1..300', '--upkeep'],
      'loud-stop': ['runs, and fails', '1..100', '--upkeep'],
      'stale-backup': ['old backup', '1..100', '--upkeep'],
      'short-fold': ['recovery', '1..100', '--upkeep'],
      'early-halt': ['runs on', '1..100', '--regions', '--services'],
      'hasty-primary': ['runs on', '1..300', '--regions', '--services'],
      'no-step-down': ['slow leader: ', '1..20', '--liveness=slow-disk', '--victim=leader'],
      'slow-return': ['elections', '1..100', '--groups', '--liveness=slow-disk', '--victim=leader'],
      'absolute-speed': [' of all-disks-slow', '1..100', '--liveness=all-disks-slow'],
      'hasty-election': [' of dead-host', '1..100', '--liveness=all-disks-slow,dead-host', '--victim=leader'],
      'unseen-stall': ['falsely current: ', '1..20', '--liveness=all-disks-hung'],
      'loyal-handle': ['lost lock: ', '1..100', '--liveness=cut-links', '--victim=follower'],
      'no-probation': ['may move and fits a sound host', '1..40', '--services', '--liveness=flapping-links', '--victim=follower'],
      'early-format': ['needs a newer version', '1..300', '--upgrade'],
    }
    options = []
    foreach i : range(2, args.length())
      options += args[i]
    endforeach
    test('sim-finds-' + name.replace(':', '-').replace('@', '-'), blixard_sim,
      args: ['--mutate', name.split('@')[0], '--found-by', args[0], '--seeds', args[1], '-j', '2'] + options,
      suite: name in quick_finds ? 'sim' : ['sim', 'all'], timeout: 600)
  endforeach
endif

foreach name : ['partition', 'paused-leader', 'killed-leader', 'restarted-all', 'stuck-leader', 'held-up', 'lost-disk', 'cut-install', 'transfer-lagging', 'lease',
  'lease-transfer', 'kept-lease', 'kept-lease-paused', 'renewal-at-former-leader', 'lossy-leader', 'new-leader-old-commit',
  'grow-from-one', 'shrink-to-one', 'late-snapshot', 'spare-segments', 'quiet', 'upgrade', 'foreign-group', 'busy-hosts',
  'clean-stop', 'restored-voter', 'watermark', 'spoiled-replica', 'rebuilt-founder', 'rebuilt-pair', 'torn-start',
  'rebuilt-last-replica', 'old-founder', 'old-voters', 'restored-all', 'restored-sole', 'recover-fork', 'recover-same-term',
  'recover-went-back', 'restored-rebooted',
  'forged-leader', 'unknown-voter', 'long-log', 'full-majority', 'sleeping-group', 'spreading-watch',
  'circling-leader', 'frozen-age', 'early-coordinator', 'demoted-holder', 'deposed-leader', 'demoted-decider',
  'slow-install', 'endless-install', 'repeated-install', 'fallen-back', 'margin-links', 'margin-groups',
  'remove-needed-voter', 'remove-while-founding', 'remove-while-growing', 'remove-while-promoting',
  'remove-while-shrinking', 'remove-undone-by-crash', 'absent-founder', 'replaced-founder', 'offer-before-open',
  'rebuilt-idle-group', 'answer-to-former-run', 'retry-refused', 'one-time', 'unrecorded-snapshots',
  'same-snapshot-name', 'start-with-full-log', 'space-after-join', 'lost-disk-joiner', 'dead-connection',
  'watch-below-floor', 'space-returns', 'two-snapshot-files', 'killed-snapshots', 'offer-below-replay',
  'leave-absent', 'leave-by-autopilot', 'leave-by-force', 'leave-crashes', 'leave-given-up', 'leave-old-map',
  'full-group-leader', 'woken-follower', 'leave-last-voter', 'leave-refused', 'remove-behind-change',
  'leave-missing-link', 'leave-overlapping', 'leave-uncommitted', 'leave-without-quorum', 'lost-source',
  'hung-leader', 'slow-leader', 'hung-majority', 'hung-follower', 'hung-behind-cut', 'slow-disks',
  'cut-group-leader', 'hung-group-leader', 'stalled-then-elected', 'slow-groups', 'flapping-group-leader',
  raft_is_015 ? 'hung-after-stall' : 'hung-and-current']
  test('sim-story-' + name, blixard_sim, args: ['--story', files('stories/' + name + '.story')],
    suite: 'sim')
endforeach
# These stories must fail without the rule that they test, so none stops reaching its case unnoticed.
foreach name : ['leave-old-map', 'leave-uncommitted', 'replaced-founder', 'rebuilt-idle-group',
  'answer-to-former-run', 'retry-refused', 'one-time', 'unrecorded-snapshots', 'start-with-full-log',
  'space-after-join', 'endless-install', 'lost-disk', 'lost-disk-joiner', 'dead-connection', 'spreading-watch',
  'watch-below-floor', 'space-returns', 'rebuilt-last-replica',
  'hung-follower', 'slow-groups'] + (raft_is_015 ? ['offer-before-open'] : []) # 0.22 offers only after an answer
  test('sim-finds-story-' + name, blixard_sim,
    args: ['--mutate', 'story:' + name, '--story', files('stories/' + name + '.story')],
    suite: 'sim')
endforeach
# Below cluster version 6, a removal has other rules. Below 7, the log stays quiet while a member is away.
foreach name : ['remove-needed-voter', 'remove-while-founding', 'remove-while-growing', 'remove-while-promoting',
  'remove-while-shrinking', 'remove-undone-by-crash', 'two-snapshot-files', 'same-snapshot-name']
  args = ['--upgrade', '--story', files('stories/' + name + '.story')]
  test('sim-story-' + name + '-v5', blixard_sim, args: args, suite: 'sim')
  test('sim-finds-story-' + name, blixard_sim, args: ['--mutate', 'story:' + name] + args, suite: 'sim')
endforeach
test('sim-story-offer-below-replay-v5', blixard_sim,
  args: ['--upgrade', '--story', files('stories/offer-below-replay.story')], suite: 'sim')
foreach name : ['leave-after-upgrade', 'version-lags', 'version-lags-unconnected', 'version-refused']
  test('sim-story-' + name, blixard_sim, args: ['--upgrade', '--story', files('stories/' + name + '.story')],
    suite: 'sim')
endforeach
# Other planted faults that a story finds: the fault, and the story.
foreach name, how : {
    'empty-voter': ['cure:17', 'absent-founder'],
    'any-leader': ['any-leader', 'forged-leader'],
    'silent-fork': ['silent-fork', 'restored-voter'],
    # Only one seed in a thousand shows the lack of this cure.
    'early-demotion': ['cure:26', 'shrink-to-one'],
    'torn-start': ['torn-start', 'torn-start'],
    'lossy-leader': ['no-step-down', 'lossy-leader'],
  } + (raft_is_015 ? {'own-disk': ['cure:34', 'hung-leader']} : {}) # 0.22 lacks that fault
  test('sim-finds-' + name, blixard_sim,
    args: ['--mutate', how[0], '--story', files('stories/' + how[1] + '.story')], suite: 'sim')
endforeach
