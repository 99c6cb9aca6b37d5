/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The control groups of a service manager, through the kernel alone: cgroup v2, v1 and hybrid.
 * Nothing here allocates, and the number of open descriptors is the depth of the tree.
 */
#ifndef BLX_SYS_GUARD_CGROUP_H
#define BLX_SYS_GUARD_CGROUP_H

#include <limits.h>
#include <stdbool.h>
#include <sys/types.h>

/* These find the directory of a unit, and the directory with the slices of its manager. text is
 * /proc/self/cgroup of a process, and mount is "/sys/fs/cgroup". They return false if the process
 * is not in that unit. */
bool blx__cgroup_unit_dir(
	const char *text, const char *mount, const char *unit, char ret_dir[PATH_MAX]);
bool blx__cgroup_manager_dir(
	const char *text, const char *mount, const char *unit, char ret_dir[PATH_MAX]);

/* name is the unit's directory in slice_fd. */
typedef void blx__cgroup_service_cb(void *data, const char *unit, int slice_fd, const char *name);

/* Calls cb for each service and mount that has a control group, in any slice. Returns false if it
 * may have missed one. */
bool blx__cgroup_each_service(const char *manager_dir, blx__cgroup_service_cb *cb, void *data);

/* These act on a control group and all below it. In doubt a group is populated. */
bool blx__cgroup_is_populated(int fd);
void blx__cgroup_each_process(int fd, void (*cb)(void *data, pid_t pid), void *data);
void blx__cgroup_signal(int fd, int signal);
/* Before Linux 5.14 a process that forks can escape one call, unless the group is frozen. */
void blx__cgroup_kill(int fd);
/* Also holds for processes that enter later. Does nothing on cgroup v1 and before Linux 5.2. */
void blx__cgroup_freeze(int fd, bool is_frozen);
bool blx__cgroup_is_frozen(int fd);

/* Makes inotify_fd readable whenever a process is moved into the group. Is idempotent. */
void blx__cgroup_watch_arrivals(int fd, int inotify_fd);

/* Calls visit for each directory in fd, on any file system. Returns false if the listing or one
 * visit has failed. */
bool blx__each_subdir(int fd, bool (*visit)(void *data, int fd, const char *name), void *data);

#endif
