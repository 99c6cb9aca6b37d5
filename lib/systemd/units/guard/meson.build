# SPDX-License-Identifier: Apache-2.0
units_files += files(
  'cgroup.c', 'countdown.c', 'kill.c', 'killer.c', 'list.c', 'run.c', 'watchdog.c',
  'mounts.c', 'note.c', 'prober.c', 'proof.c', 'reset.c', 'role.c', 'storage.c',
  'limit.c', 'sweep.c')
