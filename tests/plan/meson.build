# SPDX-License-Identifier: Apache-2.0
# What the deciders decide, in plain words. A scenario places by the public functions; a story has
# a whole cluster of hosts.
plan_scenario = executable('plan-scenario', files('scenario.c', '../support/script.c'),
  include_directories: [inc_public, inc_lib, inc_tests],
  link_with: lib_deciders + [lib_placement, lib_plan, lib_machine, lib_record, lib_store, lib_base],
  dependencies: [dep_jansson, dep_threads])
foreach name : ['three-in-the-morning', 'apart-and-together',
    'without-a-machine']
  test('plan-' + name, plan_scenario, args: [files(name + '.scn')], suite: 'unit')
endforeach

plan_cluster = static_library('blx-plan-cluster', files('cluster.c', 'copies.c', 'lag.c', 'oracle.c', 'regions.c',
    'hypervisors.c', 'ports.c', 'programs.c',
    'cluster_store.c', 'data_copies.c', 'data_dirs.c', 'files.c', '../support/fake_data.c'),
  include_directories: [inc_public, inc_lib, inc_tests], dependencies: member_deps, build_by_default: false)
plan_fleet = [fixtures['feed'], fixtures['fleet']]

plan_story = executable('plan-story', files('colocation.c', 'data_phrases.c', 'facts.c', 'inputs.c', 'jobs.c',
    'port_phrases.c', 'stops.c', 'waits.c',
    'period.c', 'plans.c', 'story.c'),
  link_whole: plan_fleet + [plan_cluster], kwargs: member_args,
  link_args: oracle_link_args + ['-Wl,--wrap=blx__leftovers_read,--wrap=blx__recovery_update'])
foreach name : [
    'vip', 'vip-definition', 'vip-hosts', 'vip-rollout',
    'address', 'adoption', 'beside', 'companion', 'leftover-copy', 'leftover-none',
    'leftover-exclusive', 'leftover-renamed', 'leftover-shared',
    'adoption-again', 'adoption-no-member', 'adoption-no-node',
    'bus-away', 'forgotten-host', 'stop-hangs', 'unclaimed-node',
    'copies-evicted', 'copies-fault-ends', 'data-rejoined', 'fence-time-reboot', 'first-start-forbidden',
    'gate-timeout', 'job-late-start',
    'upgrade', 'waits', 'stop-order', 'stop-order-copies', 'stop-order-deadline', 'stop-order-jobs', 'stop-raised', 'stop-raised-copies',
    'pinned-down', 'ports', 'ports-colocation', 'ports-copies', 'ports-floating', 'ports-shared',
    'failed-nodes', 'failed-nodes-jobs', 'failed-nodes-copies', 'job-args', 'job-retries', 'job-retries-lost',
    'ports-auto', 'ports-auto-by-hand', 'ports-auto-copies', 'ports-auto-earlier',
    'ports-auto-gained', 'ports-auto-returns',
    'check', 'check-migration', 'check-restart', 'order',
    'colocation', 'colocation-failover', 'colocation-leave', 'colocation-migration',
    'colocation-join', 'colocation-reassign', 'colocation-rollback', 'colocation-silent-target', 'colocation-lost-home',
    'colocation-left-behind', 'colocation-left-later',
    'contradiction', 'crash', 'drain', 'drain-broken-target', 'drain-nowhere-to-go',
    'drain-outcome', 'drain-taken-back', 'drain-target',
    'failover', 'fence-time', 'sharded-fence-time',
    'move-data', 'move-data-aborted', 'move-data-crashes', 'move-data-drain', 'move-data-leases',
    'move-data-refused', 'move-data-swapped',
    'stamp-local', 'stamp-shared', 'stamp-bound', 'stamp-faults', 'stamp-refused', 'stamp-running',
    'failover-by-hand', 'failover-shared', 'health', 'incomplete-constraint',
    'first-start', 'first-start-changed', 'unit-changed', 'unit-missing', 'long-name', 'migration',
    'migration-aborted', 'migration-shared',
    'migration-silent-target', 'orphan-placement', 'prefers-its-host', 'reassign-target-lost', 'rebalance',
    'reboot', 'recovery', 'rejoined-host',
    'region-demoted', 'region-promoted', 'region-vms',
    'removed-host', 'restart-by-hand', 'restart-once', 'restart-pending', 'restart-returns',
    'namesake', 'namesake-data', 'namesake-failed', 'namesake-forged', 'namesake-maintenance',
    'namesake-first-start', 'namesake-upgraded', 'namesake-vm',
    'restored-adoption', 'restored-adoption-early', 'restored-adoption-reason',
    'restored-bare', 'restored-confirmed', 'restored-declared',
    'restored-hold', 'restored-hold-early', 'restored-hosts', 'restored-shared-data',
    'restored-late-host', 'restored-newer-data', 'restored-stop', 'restored-vm',
    'restored-other-cluster', 'restored-no-host', 'restored-none',
    'restored-failover', 'restored-removal', 'restored-maintenance', 'restored-migration', 'restored-node-record',
    'copies', 'copies-drain', 'copies-each-node', 'copies-failing', 'copies-maintenance', 'copies-ports', 'copies-units',
    'reload', 'reload-crashes', 'reload-key', 'reload-parallel', 'reload-quota', 'reload-revert', 'reload-service',
    'reload-starting', 'reload-superseded',
    'inputs', 'rollout', 'templates', 'templates-service',
    'rollout-bad-host', 'rollout-canaries', 'rollout-inputs', 'rollout-reverted',
    'rollout-cleared', 'rollout-cleared-hosts', 'job-after-definition', 'job-after-single', 'job-after-single-hosts',
    'job-after-lag', 'job-after-stop-timeout',
    'job-after-restart', 'check-starting', 'reload-variable', 'job-after-inputs',
    'rollout-after', 'rollout-unchecked', 'rollout-scaled', 'rollout-missing', 'rollout-put-back',
    'rollout-contents', 'rollout-quota', 'rollout-refused', 'rollout-rollback', 'rollout-secrets', 'rollout-upgraded',
    'carrier', 'carrier-after-rollback', 'carrier-flaps', 'failover-forgives', 'last-host',
    'migration-clock',
    'carrier-published', 'forbidden-source', 'forbidden-restart',
    'program-missing', 'program-missing-copies', 'rollout-preflight', 'copies-apart', 'program-returns',
    'delivery', 'delivery-hosts', 'delivery-jobs', 'delivery-moves', 'delivery-restart', 'delivery-rollout',
    'delivery-slow',
    'delivery-former', 'delivery-former-moves', 'delivery-retry',
    'probation', 'probation-wait', 'probation-all', 'probation-colocation', 'probation-copies', 'probation-minimum',
    'probation-replicated', 'probation-replicated-both', 'probation-replicated-others',
    'probation-failed-node', 'probation-paused', 'probation-two',
    'lease-fault', 'lease-fault-copies', 'lease-fault-shared',
    'movable', 'moved-from', 'moved-from-waiting', 'stay', 'stay-adopted', 'stay-changed', 'maintenance',
    'region-stay', 'gate-then-fence',
    'list-change', 'job', 'job-after', 'job-failing', 'job-history', 'job-hosts', 'job-policies', 'job-units',
    'data-drbd', 'data-first-start', 'data-local', 'data-migration', 'data-replicated',
    'data-lapsed', 'data-maintenance', 'data-namesake', 'data-namesake-blank', 'data-unlisted',
    'region-data', 'region-jobs', 'job-restored',
    'foreign-key', 'own-keys', 'maintenance-after', 'two-reasons',
    'service', 'shutdown', 'shutdown-pinned', 'stale-status',
    'vm', 'vm-check', 'vm-order', 'vm-copies', 'vm-copy-reason', 'vm-rollout', 'vm-new-runner', 'vm-after-job',
    'vm-after-job-live', 'vm-after-job-migration',
    'vm-reservation', 'vm-disks', 'vm-forged',
    'vm-late-start', 'vm-live', 'vm-member-restarts', 'vm-redefined', 'vm-restart-again',
    'vm-live-lost', 'vm-live-target-silent',
    'vm-paused', 'vm-live-impossible', 'vm-broken-target', 'vm-slow-host', 'vm-broken-target-cold', 'vm-kvm',
    'vm-kvm-comeback',
    'vm-emulation', 'vm-halted', 'vm-shared-disks', 'vm-live-hosts',
    'vm-start-fails', 'vm-start-overtaken', 'vm-stray-claim']
  test('plan-' + name, plan_story, args: [files(name + '.story')], suite: 'unit')
  # Only a primary has shards.
  if not name.startswith('region-')
    test('plan-sharded-' + name, plan_story, args: [files(name + '.story'), '--sharded'], suite: 'unit')
  endif
endforeach
# The leader of a shard does not see the renewals of hosts.
foreach name : ['ailing-target', 'vip-ailing', 'vm-live-source-lost']
  test('plan-' + name, plan_story, args: [files(name + '.story')], suite: 'unit')
endforeach
foreach name : ['adopted', 'fence', 'late-drain', 'later', 'removed', 'restart', 'return', 'room', 'ports-lag',
    'ports-auto',
    'colocation-lag', 'namesake-lag', 'running-vm', 'stale-claim', 'stale-copies', 'stale-creation', 'stale-fence', 'stale-inputs', 'twins', 'twins-recovered']
  test('plan-sharded-' + name, plan_story, args: [files('sharded-' + name + '.story')], suite: 'unit')
endforeach

plan_operator = executable('plan-operator', files('operator.c'),
  link_whole: plan_fleet + [plan_cluster], link_args: oracle_link_args, kwargs: member_args)
test('plan-operator', plan_operator, suite: 'unit')

plan_rollouts = executable('plan-rollouts', files('rollouts.c'),
  link_whole: plan_fleet + [plan_cluster], link_args: oracle_link_args, kwargs: member_args)
test('plan-rollouts', plan_rollouts, suite: 'unit', timeout: 120)

subdir('lifecycle')
subdir('pairs')
subdir('sequences')
if with_sim
  subdir('members')
endif

# With no arguments it is small. CONTRIBUTING.md has the full size.
plan_scale = executable('plan-scale', files('crowd.c', 'scale.c'), link_whole: plan_fleet, kwargs: member_args)
test('plan-scale', plan_scale, suite: 'unit', timeout: 120)
test('plan-scale-sharded', plan_scale, args: ['300', '6', '3'], suite: 'unit', timeout: 120)

test('plan-backlog', executable('plan-backlog', files('backlog.c'), link_whole: plan_fleet, kwargs: member_args),
  suite: 'unit')

plan_queues = executable('plan-queues', files('oracle.c', 'queues.c', 'solo.c'),
  link_whole: fixtures['feed'], link_args: oracle_link_args, kwargs: member_args)
test('plan-queues', plan_queues, suite: 'unit', timeout: 120)

# The bounds are for the usual optimisation.
if get_option('b_sanitize') == 'none' and get_option('optimization') == '2' and cc.has_header('valgrind/callgrind.h')
  plan_pass = executable('plan-pass', files('pass.c', 'solo.c'), link_whole: fixtures['feed'], kwargs: member_args)
  test('plan-pass', find_program('pass.py'), args: plan_pass, suite: 'cost', timeout: 240)
endif
