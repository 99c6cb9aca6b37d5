/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides whether a socket belongs to a unit, from the control group in which it was created. The
 * id of a control group is the inode number of its directory, and systemd names that after the
 * unit. So this needs neither a privilege nor the service manager.
 */
#ifndef BLX_HOST_PROBE_OWNER_H
#define BLX_HOST_PROBE_OWNER_H

#include <stdint.h>

#define BLX__OWNER_NAME_SIZE 64

enum blx__owner {
	BLX__OWNER_UNKNOWN, /* also a program that listens on behalf of others */
	BLX__OWNER_UNIT,
	BLX__OWNER_OTHER
};

/* Returns the mount of cgroup v2, in the unified or the hybrid layout; NULL: there is none. */
const char *blx__owner_mount(void);

/* Searches the directories below mount. ret_name names the other owner for people. */
enum blx__owner blx__owner_find(const char *mount, uint64_t cgroup_id, const char *unit,
	char ret_name[BLX__OWNER_NAME_SIZE]);

#endif
