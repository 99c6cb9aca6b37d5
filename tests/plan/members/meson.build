# SPDX-License-Identifier: Apache-2.0
# Stories of whole members, for what the fleet leaves out: renewals, node records and shutdowns.
plan_members = executable('plan-members', files('host.c', 'story.c', '../period.c'),
  link_whole: [lib_testing], kwargs: member_args,
  link_args: testing_link_args +
    ['-Wl,--wrap=blx__service_add,--wrap=blx__suspended_ns,--wrap=blx__io_on_frame',
      '-Wl,--wrap=blx__format'])
foreach name : ['clone', 'clone-in-shutdown', 'clone-of-shutdown', 'clone-sharded', 'clone-version-5',
    'crash-reboot', 'eviction-ends', 'hidden-boot-id', 'lagging-host', 'lagging-leader', 'reboot', 'reboot-of-all', 'rise-to-boots',
    'shorter-lease-lapse', 'shorter-lease-restart', 'shutdown-after-start', 'stop-of-member',
    'suspension', 'old-heartbeats', 'outdated-group', 'ready-over-elections', 'silent-manager',
    'suspended-group', 'suspended-reader', 'old-first-heartbeat', 'cut-from-group',
    'cut-leader-from-group', 'lagging-host-version-5', 'recovery-handover',
    'lagging-preferred-leader', 'suspended-first-heartbeat',
    raft_is_015 ? 'unstored-report' : 'stalled-disk']
  test('plan-members-' + name, plan_members, args: [files(name + '.story')], suite: 'unit')
endforeach
