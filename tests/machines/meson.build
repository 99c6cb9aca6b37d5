# SPDX-License-Identifier: Apache-2.0
# Three guests with kernels of their own: see README.md. They are Debian 12, so that must build their packages.
if has_guest and run_command('grep', '-qsx', 'VERSION_CODENAME=bookworm', '/etc/os-release',
    check: false).returncode() == 0
  test('live-machines', find_program(meson.project_source_root() / 'scripts' / 'test-machines'),
    suite: ['live', 'all'], is_parallel: false, timeout: 14400)
endif
