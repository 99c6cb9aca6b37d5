/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/guard/storage.h"

#include "core/os/fd.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/fsuid.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <unistd.h>

#define CLONE_TREE 1 /* OPEN_TREE_CLONE, which older C libraries lack */

#define DIR_FLAGS  (O_RDONLY | O_DIRECTORY | O_CLOEXEC)

/* ---- the table of mounts -------------------------------------------------------- */

/* The mount that has a path. */
struct cover {
	const char *path;
	char point[PATH_MAX];
	char device[BLX__MOUNT_DEVICE_SIZE];
	char source[256];
	bool is_zfs;
};

static void cover_visit(void *data, const struct blx__mount *mount)
{
	struct cover *cover = data;

	if (blx__mount_covers(mount->point, cover->path) &&
		strlen(mount->point) >= strlen(cover->point)) {
		(void)snprintf(cover->point, sizeof cover->point, "%s", mount->point);
		(void)snprintf(cover->device, sizeof cover->device, "%s", mount->device);
		(void)snprintf(cover->source, sizeof cover->source, "%s", mount->source);
		cover->is_zfs = strcmp(mount->type, "zfs") == 0;
	}
}

static bool cover_find(const struct blx__storage *storage, const char *path, struct cover *cover)
{
	*cover = (struct cover){.path = path};
	return blx__mounts_each(storage->mountinfo, cover_visit, cover);
}

struct sharing {
	const struct blx__note *note;
	const char *device;
	bool is_shared; /* a mount that is no part has the device */
};

static void sharing_visit(void *data, const struct blx__mount *mount)
{
	struct sharing *sharing = data;
	char point[PATH_MAX];

	if (strcmp(mount->device, sharing->device) != 0) {
		return;
	}
	for (size_t i = 0; i < sharing->note->count; i++) {
		if (blx__mount_point_of(sharing->note->parts[i], point) &&
			strcmp(point, mount->point) == 0) {
			return;
		}
	}
	sharing->is_shared = true;
}

static bool is_disk(const struct cover *cover)
{
	struct stat status;

	return strncmp(cover->source, "/dev/", strlen("/dev/")) == 0 &&
	       stat(cover->source, &status) == 0 && S_ISBLK(status.st_mode);
}

/* Returns whether the mount is of a disk that only parts have mounted. */
static bool is_own_disk(
	const struct blx__storage *storage, const struct blx__note *note, const struct cover *cover)
{
	struct sharing sharing = {.note = note, .device = cover->device};

	return is_disk(cover) && blx__mounts_each(storage->mountinfo, sharing_visit, &sharing) &&
	       !sharing.is_shared;
}

/* ---- the private copy ----------------------------------------------------------- */

/* With root_squash, root may not read what the owner may. */
static int open_as_owner(int path_fd)
{
	int fd = openat(path_fd, ".", DIR_FLAGS);
	struct stat status;

	if (fd < 0 && errno == EACCES && fstat(path_fd, &status) == 0) {
		(void)setfsuid(status.st_uid);
		fd = openat(path_fd, ".", DIR_FLAGS);
		(void)setfsuid(geteuid());
	}
	return fd;
}

/* A copy keeps its disks busy, so a service part could not release them, as by "vgchange -an". */
static bool copy_may_hinder(const struct blx__note *note, const struct cover *cover)
{
	char point[PATH_MAX];

	for (size_t i = 0; i < note->count; i++) {
		if (!blx__mount_point_of(note->parts[i], point)) {
			return cover->is_zfs || is_disk(cover);
		}
	}
	return false;
}

/* Returns -1 before Linux 5.2, without the right to mount, or if a copy may hinder a part. */
static int copy_open(const struct blx__note *note, const struct cover *cover)
{
	int tree = copy_may_hinder(note, cover) ? -1
						: (int)syscall(SYS_open_tree, AT_FDCWD,
							  cover->point, CLONE_TREE | O_CLOEXEC);
	int fd = tree >= 0 ? open_as_owner(tree) : -1;

	if (tree >= 0) {
		(void)close(tree);
	}
	return fd;
}

/* The "." triggers an automount. A path that root cannot resolve is taken as it is. */
static bool data_find(
	const struct blx__storage *storage, const struct blx__note *note, struct cover *cover)
{
	char inside[PATH_MAX + 2];
	char real[PATH_MAX];
	bool ok;

	(void)snprintf(inside, sizeof inside, "%s/.", note->shared_path);
	(void)!access(inside, F_OK);
	ok = cover_find(storage,
		realpath(note->shared_path, real) != NULL ? real : note->shared_path, cover);
	cover->path = NULL;
	return ok;
}

static bool has_device(const struct blx__storage *storage, const char *device)
{
	size_t len = strcspn(storage->found, "\n");

	return len == strlen(device) && strncmp(storage->found, device, len) == 0;
}

static void found_add(struct blx__storage *storage, const char *line)
{
	size_t len = strlen(storage->found);

	(void)snprintf(storage->found + len, sizeof storage->found - len, "%s\n", line);
}

/* A DRBD device that is not Primary is mounted nowhere, so it needs no such check. */
static bool disks_add(struct blx__storage *storage, const struct blx__note *note)
{
	char point[PATH_MAX];
	struct cover cover;

	for (size_t i = 0; note->drbd[0] == '\0' && i < note->count; i++) {
		if (!blx__mount_point_of(note->parts[i], point)) {
			continue;
		}
		if (!cover_find(storage, point, &cover)) {
			return false;
		}
		if (is_own_disk(storage, note, &cover)) {
			found_add(storage, cover.source);
		}
	}
	return true;
}

bool blx__storage_attach(struct blx__storage *storage, const struct blx__note *note)
{
	struct cover data = {.path = NULL};

	if (note->shared_path[0] != '\0' && !data_find(storage, note, &data)) {
		return false;
	}
	if (is_own_disk(storage, note, &data)) {
		data.device[0] = '\0';
	}
	if (!has_device(storage, data.device)) { /* the data has been mounted again */
		if (!blx__storage_sync(storage)) {
			return false;
		}
		blx__storage_detach(storage);
	}
	if (data.device[0] != '\0' && storage->fd < 0) {
		storage->fd = copy_open(note, &data);
	}
	storage->found[0] = '\0';
	found_add(storage, data.device);
	return disks_add(storage, note);
}

void blx__storage_resume(struct blx__storage *storage, const struct blx__note *note)
{
	struct cover data;

	if (storage->found[0] != '\0' && !has_device(storage, "") &&
		data_find(storage, note, &data) && has_device(storage, data.device)) {
		storage->fd = copy_open(note, &data);
	}
}

void blx__storage_detach(struct blx__storage *storage)
{
	if (storage->fd >= 0) {
		(void)close(storage->fd);
	}
	storage->fd = -1;
}

/* ---- the checks ----------------------------------------------------------------- */

/* syncfs(2) covers pages, also of mappings. It does not wait for a direct write or a rename whose
 * process was killed, and whose request still sits in a socket. But statfs(2) always asks the
 * server, behind those. A stale handle is an answer, and FUSE without its daemon writes nothing.
 *
 * An error of syncfs(2) is no proof, because the pages may be dirty again. The kernel reports a
 * lost write only once, so a later call succeeds if they are gone. */
bool blx__storage_sync(const struct blx__storage *storage)
{
	struct statfs status;

	if (has_device(storage, "")) {
		return true;
	}
	if (storage->fd < 0) {
		sync(); /* reaches file systems that are mounted nowhere, too */
		return true;
	}
	return syncfs(storage->fd) == 0 &&
	       (fstatfs(storage->fd, &status) == 0 || errno == ESTALE || errno == ENOTCONN) &&
	       syncfs(storage->fd) == 0;
}

static bool disks_are_free(const struct blx__storage *storage, char ret_cause[BLX__NOTE_CAUSE_SIZE])
{
	char path[256];

	for (const char *at = strchr(storage->found, '\n'); at != NULL && at[1] != '\0';
		at = strchr(at + 1, '\n')) {
		int fd;

		(void)snprintf(path, sizeof path, "%.*s", (int)strcspn(at + 1, "\n"), at + 1);
		fd = blx__fd_open(path, O_RDONLY | O_EXCL | O_NONBLOCK | O_CLOEXEC, 0);
		if (fd >= 0) {
			(void)close(fd);
		} else if (errno != ENOENT && errno != ENXIO && errno != ENOMEDIUM) {
			(void)snprintf(ret_cause, BLX__NOTE_CAUSE_SIZE,
				"%.60s is still in use, as after a lazy unmount or in another "
				"mount "
				"namespace",
				path);
			return false;
		}
	}
	return true;
}

static bool is_mounted(const struct blx__storage *storage, const char *point)
{
	struct cover cover;

	return !cover_find(storage, point, &cover) || strcmp(cover.point, point) == 0;
}

bool blx__storage_is_unmounted(const struct blx__storage *storage, const struct blx__note *note,
	bool unmounts, char ret_cause[BLX__NOTE_CAUSE_SIZE])
{
	char point[PATH_MAX];

	for (size_t i = note->count; i-- > 0;) {
		if (blx__mount_point_of(note->parts[i], point) && is_mounted(storage, point) &&
			(!unmounts || umount2(point, UMOUNT_NOFOLLOW) != 0 ||
				is_mounted(storage, point))) {
			(void)snprintf(
				ret_cause, BLX__NOTE_CAUSE_SIZE, "%.120s is still mounted", point);
			return false;
		}
	}
	return disks_are_free(storage, ret_cause);
}
