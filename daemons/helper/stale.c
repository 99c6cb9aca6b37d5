/* SPDX-License-Identifier: Apache-2.0 */
#include "stale.h"

#include "identity.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#define LINK_SIZE 32

static void link_of(
	const struct vm *vm, const char *path, enum stale kind, char ret_link[LINK_SIZE])
{
	(void)snprintf(ret_link, LINK_SIZE, "blixard-%s.%08" PRIx32,
		kind == STALE_SENT ? "sent" : "partial", identity_key(disk_short_path(vm, path)));
}

static int sync_links(struct vm *vm)
{
	int fd = open(".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int rv = fd >= 0 && fsync(fd) == 0 ? 0 : disk_fail(vm, "sync", vm->dir);

	if (fd >= 0) {
		(void)close(fd);
	}
	return rv;
}

bool stale_is(const struct vm *vm, const char *path, enum stale kind)
{
	char id[IDENTITY_SIZE] = "";
	char link[LINK_SIZE];
	struct identity flagged;
	struct identity found;

	link_of(vm, path, kind, link);
	return readlink(link, id, sizeof id - 1) > 0 &&
	       identity_decode(id, disk_short_path(vm, path), &flagged) &&
	       identity_read(path, &found) && identity_is_same_file(&flagged, &found);
}

int stale_set(struct vm *vm, const char *path, enum stale kind)
{
	struct identity identity;
	char link[LINK_SIZE];
	json_t *id;
	int rv;

	if (stale_is(vm, path, kind)) {
		return sync_links(vm);
	}
	if (!identity_read(path, &identity)) {
		return disk_fail(vm, "identify", path);
	}
	id = identity_encode(disk_short_path(vm, path), &identity);
	if (id == NULL) {
		return BLX_ENOMEM;
	}
	link_of(vm, path, kind, link);
	(void)unlink(link); /* it is of another file */
	if (symlink(json_string_value(id), link) == 0) {
		rv = sync_links(vm);
	} else if (kind == STALE_SENT && (errno == EROFS || errno == ENOSPC || errno == EDQUOT)) {
		rv = 0; /* a guest must be able to leave a broken file system */
	} else {
		rv = disk_fail(vm, "make a link in", vm->dir);
	}
	json_decref(id);
	return rv;
}

int stale_set_local(struct vm *vm, const struct disks *disks, enum stale kind)
{
	int rv = 0;

	for (size_t i = 0; rv == 0 && i < disks->count; i++) {
		rv = disks->at[i].is_shared ? 0 : stale_set(vm, disks->at[i].path, kind);
	}
	return rv;
}

static int remove_link(struct vm *vm, const char *path, enum stale kind)
{
	char link[LINK_SIZE];

	link_of(vm, path, kind, link);
	if (unlink(link) == 0) {
		return sync_links(vm);
	}
	return errno == ENOENT ? 0 : disk_fail(vm, "remove", link);
}

int stale_clear(struct vm *vm, const char *path)
{
	int rv = remove_link(vm, path, STALE_SENT);

	return rv != 0 ? rv : remove_link(vm, path, STALE_PARTIAL);
}
