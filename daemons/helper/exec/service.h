/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How a running unit has started its main process. All but the namespaces comes from systemd, and
 * not from that process: a daemon that has dropped root must not choose what a command of root
 * loads.
 */
#ifndef BLX_HELPER_EXEC_SERVICE_H
#define BLX_HELPER_EXEC_SERVICE_H

#include "../request.h"

#include <sys/resource.h>
#include <sys/types.h>

struct service {
	/* Of the main process. -1: not open. */
	int pid_fd;
	int proc_fd;
	int users_fd;  /* its user namespace, unless that is the host's */
	int cgroup_fd; /* of the unit */
	char *user;    /* owned, like the next three; "root" for the id 0 */
	char *directory;
	gid_t *groups;
	json_t *variables;
	size_t groups_count;
	uid_t uid;
	gid_t gid;
	uint32_t umask;
	uint64_t capabilities; /* the bounding set */
	uint64_t ambient_capabilities;
	struct rlimit limits[RLIM_NLIMITS];
	uint32_t limits_known; /* a bit for each of those */
	int32_t oom_score_adjust;
	int32_t nice;
	bool has_noexec_paths;
	bool has_own_root;
};

/* BLX_ECONFLICT: the unit does not run. Call service_finish() also after a failure. */
int service_find(struct request *request, const char *unit, struct service *ret_service);
void service_finish(struct service *service);

#endif
