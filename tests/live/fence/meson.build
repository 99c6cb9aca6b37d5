# SPDX-License-Identifier: Apache-2.0
# The guard against a systemd that is slow or does not answer.
test('live-fence-units', find_program('units.sh'), env: live_env, depends: [blixard_exe, beat],
  suite: 'live', is_parallel: true, timeout: 240)
foreach name : ['gate', 'parts', 'words', 'unfenceable', 'thaw']
  test('live-fence-' + name, find_program(name + '.sh'), env: live_env, depends: blixard_exe,
    suite: 'live', is_parallel: true, timeout: 300)
endforeach
foreach name, args : {
  'systemd': ['8', 'paused_init', 'paused_dbus', 'queued_reloads', 'renewed'],
  'guard': ['8', 'killed_guard', 'paused_guard', 'killed_killer', 'killed_both']}
  test('live-fence-' + name, find_program('faults.sh'), args: args, env: live_env,
    depends: blixard_exe, suite: 'live', is_parallel: true, timeout: 240)
endforeach
test('live-fence-limit', find_program('limit.sh'), env: live_env, depends: blixard_exe,
  suite: 'live', is_parallel: true, timeout: 240)
test('live-fence-many', find_program('faults.sh'),
  args: ['200', 'paused_init', 'queued_reloads', 'pressure'], env: live_env, depends: blixard_exe,
  suite: ['live', 'all'], is_parallel: false, timeout: 900)
if has_guest
  foreach name, stories : {'watchdog': ['orderly', 'dead_guard', 'stuck_unit'],
    'suspension': ['suspension']}
    test('live-fence-' + name, find_program('guest.sh'), args: stories,
      env: guest_env + {'GUEST_PARTS': guest_parts}, depends: [blixard_exe, guest],
      suite: ['live', 'all'], is_parallel: true, timeout: 2800)
  endforeach
endif
test('live-fence-reset', find_program('reset.sh'), args: ['unfit', 'lets_go', 'cut_off'],
  env: live_env, depends: [blixard_exe, helper_exe], suite: 'live', is_parallel: true, timeout: 300)
test('live-fence-survivors', find_program('reset.sh'),
  args: ['stuck_stop', 'accepted', 'guard_ends', 'killed_guard'], env: live_env,
  depends: [blixard_exe, helper_exe], suite: ['live', 'all'], is_parallel: true, timeout: 300)
test('live-fence-reset-short', find_program('reset.sh'), args: ['short_fence', 'lets_go', 'cut_off'],
  env: live_env, depends: [blixard_exe, helper_exe], suite: ['live', 'all'], is_parallel: true, timeout: 300)
test('live-fence-vm_reset', find_program('vm_reset.sh'),
  env: {'BLIXARD': blixard_exe.full_path(), 'BLIXARD_HELPER': helper_exe.full_path(),
    'AGENTD': agentd_exe.full_path()},
  depends: [blixard_exe, agentd_exe, helper_exe], suite: 'live', is_parallel: true, timeout: 300)
