/* SPDX-License-Identifier: Apache-2.0 */
/* Visits all that a copy of a data directory has. It follows no link, and enters no mount. */
#ifndef BLX_HELPER_TREE_WALK_H
#define BLX_HELPER_TREE_WALK_H

#include "statx.h"
#include "tunnel.h"

#include <limits.h>

struct tree_walk {
	struct request *request; /* borrowed, like the next two */
	struct tunnel *tunnel;   /* the walk ends when it is lost; may be NULL */
	const char *root;        /* the path of the directory, for messages */
	/* name is in the working directory, and "." for the directory itself. */
	int (*visit)(struct tree_walk *walk, const char *name, const struct statx *status);
	void *data;
	char path[PATH_MAX]; /* of the visited file, below root: "", or "/a/b" */
	int64_t check_ms;
};

/* Changes the working directory. Files that vanish meanwhile are skipped. BLX_ECONFLICT: something
 * is mounted inside the directory. */
int tree_walk(struct tree_walk *walk, int dir_fd);

/* For a visit that takes long: fails if the member or the peer has gone. */
int tree_walk_check(struct tree_walk *walk);

/* Returns 0 if errno says that the file has vanished or was replaced. Otherwise it fails. */
int tree_walk_fail(struct tree_walk *walk, const char *operation);

/* Calls each() for the extended attributes that rsync copies, ACLs included. */
int tree_walk_xattrs(struct tree_walk *walk, const char *name,
	int (*each)(struct tree_walk *walk, const char *key, uint8_t *value, size_t len));

bool xattr_is_acl(const char *key);

#endif
