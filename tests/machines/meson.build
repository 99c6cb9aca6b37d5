# SPDX-License-Identifier: Apache-2.0
# Three guests with kernels of their own: see README.md. They are Debian 12, so that must build their packages.
if has_guest and run_command('grep', '-qsx', 'VERSION_CODENAME=bookworm', '/etc/os-release',
    check: false).returncode() == 0
  test_machines = find_program(meson.project_source_root() / 'scripts' / 'test-machines')
  # All of them take hours, so each is a test, whose pass outlasts an interruption. Any may have to make the packages.
  foreach scenario : run_command('python3', '-B', files('main.py'), '--list-scenarios', check: true).stdout().split()
    test('live-machines-' + scenario, test_machines, args: scenario,
      suite: ['live', 'all'], is_parallel: false, timeout: 5400)
  endforeach
endif
