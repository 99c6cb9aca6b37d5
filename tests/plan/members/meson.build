# SPDX-License-Identifier: Apache-2.0
# Stories of whole members, for what the fleet leaves out: renewals, node records and shutdowns.
plan_members = executable('plan-members', files('host.c', 'plant.c', 'story.c', 'waits.c', '../period.c'),
  link_whole: [lib_testing], kwargs: member_args,
  link_args: testing_link_args +
    ['-Wl,--wrap=blx__service_add,--wrap=blx__suspended_ns,--wrap=blx__io_on_frame',
      '-Wl,--wrap=blx__checkpoints_tick,--wrap=blx__checkpoints_end,--wrap=blx__checkpoints_clear',
      '-Wl,--wrap=blx__checkpoints_decode_era,--wrap=blx__leader_time_tick,--wrap=blx__leases_hasten',
      '-Wl,--wrap=blx__long_waits_resume,--wrap=blx__long_waits_hand_over',
      '-Wl,--wrap=blx__checkpoints_v6_tick,--wrap=blx__checkpoints_are_cheap', '-Wl,--wrap=blx__format'])
foreach name : ['clone', 'clone-in-shutdown', 'clone-of-shutdown', 'clone-sharded', 'clone-version-5',
    'crash-reboot', 'eviction-ends', 'hidden-boot-id', 'lagging-host', 'lagging-leader', 'reboot', 'reboot-of-all', 'rise-to-boots',
    'shorter-lease-lapse', 'shorter-lease-restart', 'shutdown-after-start', 'stop-of-member',
    'suspension', 'old-heartbeats', 'outdated-group', 'ready-over-elections', 'silent-manager',
    'suspended-group', 'suspended-reader', 'old-first-heartbeat', 'cut-from-group',
    'cut-group-leader', 'stalled-group-leader', 'cut-leader-from-group', 'lagging-host-version-5', 'recovery-handover',
    'probation-elections', 'probation-excused', 'probation-fencing', 'probation-lag',
    'probation-again', 'probation-gaps', 'probation-pauses', 'probation-restart',
    'probation-crashes', 'probation-late-hold', 'probation-late-lease', 'probation-return',
    'lagging-preferred-leader', 'refused-renewal', 'ailing-target', 'suspended-first-heartbeat',
    raft_is_015 ? 'unstored-report' : 'stalled-disk']
  test('plan-members-' + name, plan_members, args: [files(name + '.story')], suite: 'unit')
endforeach
# The leader's waits. Each story must fail with each of its planted faults (plant.c).
foreach name, faults : {
    'elections': ['no-checkpoint'],
    'handover': ['no-handover'],
    'idle': ['endless'],
    'lag': ['no-checkpoint'],
    'lease': ['no-checkpoint', 'no-haste'],
    'long-lease': ['leader-only'],
    'outage': ['no-pause'],
    'pauses': [],
    'preparing-sharded': ['no-resume'],
    'promotion': ['old-era'],
    'quota': [],
    'renewed-host': ['old-checkpoint'],
    'renewed-lease': ['old-checkpoint'],
    'restarts': ['no-refresh'],
    'rollout': ['no-resume'],
    'slow-host': ['any-cost'],
    'slow-lease': ['any-cost'],
    'version-6': ['no-handover'],
    'version-6-lease': ['no-v6']}
  story = files('waits-' + name + '.story')
  test('plan-members-waits-' + name, plan_members, args: story, suite: 'unit')
  foreach fault : faults
    test('plan-members-waits-@0@-finds-@1@'.format(name, fault), plan_members, args: [story, fault],
      should_fail: true, suite: 'unit')
  endforeach
endforeach
