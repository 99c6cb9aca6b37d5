# SPDX-License-Identifier: Apache-2.0
sys_files += files(
  'cgroup.c', 'countdown.c', 'kill.c', 'killer.c', 'list.c', 'run.c', 'watchdog.c')
