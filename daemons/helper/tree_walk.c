/* SPDX-License-Identifier: Apache-2.0 */
#include "tree_walk.h"

#include "data.h"
#include "qmp.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/xattr.h>
#include <unistd.h>

#define CHECK_MS 100

int tree_walk_check(struct tree_walk *walk)
{
	if (now_ms() < walk->check_ms) {
		return 0;
	}
	walk->check_ms = now_ms() + CHECK_MS;
	return walk->tunnel != NULL ? tunnel_check(walk->tunnel) : request_wait(walk->request, 0);
}

int tree_walk_fail(struct tree_walk *walk, const char *operation)
{
	if (errno == ENOENT || errno == ENOTDIR || errno == ELOOP) {
		return 0;
	}
	return request_fail(walk->request, BLX_EFAILED, "%s %.60s%.80s: %s", operation, walk->root,
		walk->path, strerror(errno));
}

static bool is_skipped(const struct tree_walk *walk, const char *name)
{
	return walk->path[0] == '\0' ? !data_is_content(name)
				     : strcmp(name, ".") == 0 || strcmp(name, "..") == 0;
}

static int read_status(const char *name, struct statx *ret_status)
{
	return statx(AT_FDCWD, name, AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT, STATX_BASIC_STATS,
		ret_status);
}

/* A subvolume of Btrfs has a device of its own, and rsync would leave it out. */
static bool is_mount(const struct statx *status, const struct statx *parent)
{
	return (status->stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0 ||
	       (S_ISDIR(status->stx_mode) &&
		       (status->stx_dev_major != parent->stx_dev_major ||
			       status->stx_dev_minor != parent->stx_dev_minor));
}

static int visit_entry(struct tree_walk *walk, const char *name, const struct statx *parent,
	struct statx *ret_status)
{
	size_t len = strlen(walk->path);

	ret_status->stx_mode = 0;
	if (len + 1 + strlen(name) >= sizeof walk->path) {
		errno = ENAMETOOLONG;
		return tree_walk_fail(walk, "read");
	}
	walk->path[len] = '/';
	memcpy(walk->path + len + 1, name, strlen(name) + 1);
	if (read_status(name, ret_status) != 0) {
		return tree_walk_fail(walk, "read");
	}
	if (is_mount(ret_status, parent)) {
		return request_fail(walk->request, BLX_ECONFLICT,
			"%.60s%.60s is a mount or a subvolume, which a copy cannot take along; "
			"unmount it",
			walk->root, walk->path);
	}
	return walk->visit(walk, name, ret_status);
}

/* NOLINTNEXTLINE(misc-no-recursion): PATH_MAX bounds the depth */
static int walk_dir(struct tree_walk *walk, const char *name, const struct statx *own)
{
	int fd = open(name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	DIR *dir = fd >= 0 && fchdir(fd) == 0 ? fdopendir(fd) : NULL;
	size_t len = strlen(walk->path);
	int rv = dir != NULL ? 0 : tree_walk_fail(walk, "open");

	while (rv == 0 && dir != NULL) {
		const struct dirent *entry;
		struct statx status;

		errno = 0;
		entry = readdir(dir);
		if (entry == NULL) {
			rv = errno != 0 ? tree_walk_fail(walk, "list") : 0;
			break;
		}
		if (is_skipped(walk, entry->d_name)) {
			continue;
		}
		rv = visit_entry(walk, entry->d_name, own, &status);
		if (rv == 0 && S_ISDIR(status.stx_mode)) {
			rv = walk_dir(walk, entry->d_name, &status);
			rv = rv == 0 && fchdir(fd) != 0 ? tree_walk_fail(walk, "leave") : rv;
		}
		walk->path[len] = '\0';
		rv = rv != 0 ? rv : tree_walk_check(walk);
	}
	if (dir != NULL) {
		(void)closedir(dir);
	} else if (fd >= 0) {
		(void)close(fd);
	}
	return rv;
}

int tree_walk(struct tree_walk *walk, int dir_fd)
{
	struct statx status;
	int rv;

	walk->path[0] = '\0';
	if (fchdir(dir_fd) != 0 || read_status(".", &status) != 0) {
		return request_fail(
			walk->request, BLX_EFAILED, "read %.100s: %s", walk->root, strerror(errno));
	}
	rv = walk->visit(walk, ".", &status);
	return rv != 0 ? rv : walk_dir(walk, ".", &status);
}

/* ---- extended attributes -------------------------------------------------------- */

bool xattr_is_acl(const char *key)
{
	return strncmp(key, "system.posix_acl_", strlen("system.posix_acl_")) == 0;
}

/* The policy of each host may give a file another label. */
static bool is_copied(const char *key)
{
	return xattr_is_acl(key) || (strncmp(key, "system.", strlen("system.")) != 0 &&
					    strcmp(key, "security.selinux") != 0);
}

int tree_walk_xattrs(struct tree_walk *walk, const char *name,
	int (*each)(struct tree_walk *walk, const char *key, uint8_t *value, size_t len))
{
	static char keys[XATTR_LIST_MAX];
	static uint8_t value[XATTR_SIZE_MAX];
	ssize_t size = llistxattr(name, NULL, 0); /* the kernel would allocate all of keys */
	int rv = 0;

	size = size > 0 ? llistxattr(name, keys, sizeof keys) : size;
	if (size < 0) {
		return errno == ENOTSUP ? 0 : tree_walk_fail(walk, "list the attributes of");
	}
	for (const char *key = keys; rv == 0 && key < keys + size; key += strlen(key) + 1) {
		ssize_t len = is_copied(key) ? lgetxattr(name, key, value, sizeof value) : -1;

		if (len >= 0) {
			rv = each(walk, key, value, (size_t)len);
		} else if (is_copied(key) && errno != ENODATA) {
			rv = tree_walk_fail(walk, "read the attributes of");
		}
	}
	return rv;
}
