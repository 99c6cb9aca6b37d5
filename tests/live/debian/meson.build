# SPDX-License-Identifier: Apache-2.0
# Hosts that are an installed Debian, with its own packages.
test('live-faults', find_program('faults.sh'), env: live_env, depends: blixard_exe, suite: 'live',
  timeout: 180)
test('live-witness', find_program('witness.py'), args: ['--selftest'], suite: 'live')
test('live-growth', find_program('growth.py'), args: ['--selftest'], suite: 'live')
debian_env = {'BLIXARD': blixard_exe.full_path(), 'AGENTD': agentd_exe.full_path()}
fresh_env = debian_env + {'BLIXARD_HELPER': helper_exe.full_path()}
test('live-storm', find_program('storm.sh'),
  args: ['--quick', '16', '0.5', 'pairs', 'loaded', 'restart', 'bystander'], env: debian_env,
  depends: [blixard_exe, agentd_exe], suite: ['live', 'all'], timeout: 400)
storms = {
  'cut': '200 1 plain',
  'restart': '200 1 plain loaded restart bystander',
  'pairs': '200 1 pairs',
  'queued': '200 1 chain loaded queued',
  'init': '200 1 deaf init',
  'dbus': '40 1 slow dbus',
  'nobus': '40 1 slow nobus',
  'cpu': '40 1 deaf cpu',
  'memory': '40 1 deaf memory',
}
# The system that the hosts boot, if scripts/deps has installed it.
if import('fs').is_dir(meson.project_source_root() / 'build-tools' / 'debian')
  storms += {'debian': '--debian 40 1 pairs loaded restart queued'}
  test('live-packages', find_program('packages.sh'), env: debian_env,
    depends: [blixard_exe, agentd_exe], suite: ['live', 'all'], timeout: 600)
  test('live-job_shutdown', find_program('job_shutdown.sh'), env: debian_env,
    depends: [blixard_exe, agentd_exe], suite: 'live', timeout: 400)
  test('live-files', find_program('files.sh'), env: debian_env,
    depends: [blixard_exe, agentd_exe], suite: 'live', timeout: 400)
  # Redis cannot load a library that needs a sanitizer's runtime.
  if with_examples and get_option('b_sanitize') == 'none'
    test('live-redis', find_program('redis.sh'), args: [redis_module], env: debian_env,
      depends: [blixard_exe, agentd_exe], suite: ['live', 'all'], timeout: 400)
  endif
  foreach daemon : ['nginx', 'haproxy', 'notify']
    test('live-rejections-' + daemon, find_program('rejections.sh'), args: daemon, env: fresh_env,
      depends: [blixard_exe, agentd_exe, helper_exe],
      suite: daemon == 'nginx' ? ['live'] : ['live', 'all'], timeout: 400)
  endforeach
  python_env = get_option('b_sanitize') != 'none' ? {} : {
    'WHEEL': python_wheel.full_path(), 'BLIXARD_LIBRARY': link_blixard.full_path()}
  test('live-users', find_program('users.sh'), env: fresh_env + python_env,
    depends: [blixard_exe, agentd_exe, helper_exe, python_wheel], suite: 'live', timeout: 600)
  test('live-application', find_program('application.sh'), env: fresh_env,
    depends: [blixard_exe, agentd_exe, helper_exe], suite: 'live', timeout: 600)
  test('live-delivery', find_program('delivery.sh'), env: fresh_env,
    depends: [blixard_exe, agentd_exe, helper_exe], suite: 'live', timeout: 600)
  test('live-rollbacks', find_program('releases.sh'), args: ['1'], env: fresh_env,
    depends: [blixard_exe, agentd_exe, helper_exe], suite: 'live', timeout: 400)
  test('live-rollbacks-failures', find_program('release_failures.sh'), env: fresh_env,
    depends: [blixard_exe, agentd_exe, helper_exe], suite: ['live', 'all'], timeout: 400)
  test('live-rollbacks-twenty', find_program('releases.sh'), args: ['20'], env: fresh_env,
    depends: [blixard_exe, agentd_exe, helper_exe], suite: ['live', 'all'], timeout: 2400)
  test('live-downloads', find_program('downloads.sh'), env: fresh_env,
    depends: [blixard_exe, agentd_exe, helper_exe], suite: 'live', timeout: 600)
  test('live-transfer', find_program('transfer.sh'), env: fresh_env,
    depends: [blixard_exe, agentd_exe, helper_exe], suite: ['live', 'all'], timeout: 1200)
  test('live-stops', find_program('stops.sh'), env: fresh_env,
    depends: [blixard_exe, agentd_exe, helper_exe], suite: ['live', 'all'], timeout: 900)
  test('live-setup', find_program('setup.sh'), env: fresh_env,
    depends: [blixard_exe, agentd_exe, helper_exe], suite: ['live', 'all'], timeout: 1200)
  test('live-restore', find_program('restore.sh'), env: fresh_env,
    depends: [blixard_exe, agentd_exe, helper_exe], suite: ['live', 'all'], timeout: 900)
  test('live-restore-killed', find_program('restore_killed.sh'), env: fresh_env,
    depends: [blixard_exe, agentd_exe, helper_exe], suite: ['live', 'all'], timeout: 1800)
  demo_postgres = find_program(meson.project_source_root() / 'scripts' / 'demo-postgres')
  test('live-postgres', demo_postgres, args: [meson.project_build_root(), '--quick'],
    depends: [blixard_exe, agentd_exe], suite: ['live', 'all'], timeout: 600)
  test('live-postgres-defaults', demo_postgres, args: [meson.project_build_root()],
    depends: [blixard_exe, agentd_exe], suite: ['live', 'all'], timeout: 900)
  test('live-site', find_program(meson.project_source_root() / 'scripts' / 'demo-site'),
    args: [meson.project_build_root()], depends: [blixard_exe, agentd_exe, helper_exe],
    suite: ['live', 'all'], is_parallel: false, timeout: 3000)
  # A quarter of the run must span a round of all faults: the allocator's free memory varies with them by 6 MiB.
  test('live-soak', find_program('soak.sh'), args: [meson.project_build_root(), '900'],
    depends: [blixard_exe, agentd_exe, helper_exe], suite: ['live', 'all'], is_parallel: false, timeout: 1800)
endif
foreach name, arguments : storms
  test('live-storm-' + name, find_program('storm.sh'), args: arguments.split(), env: debian_env,
    depends: [blixard_exe, agentd_exe], suite: ['live', 'all'], is_parallel: false, timeout: 1200)
endforeach
