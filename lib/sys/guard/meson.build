# SPDX-License-Identifier: Apache-2.0
sys_files += files('cgroup.c', 'kill.c', 'list.c')
