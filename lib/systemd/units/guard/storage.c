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

/* Ends a loop of symbolic links. */
#define RESOLVE_STEPS_MAX 64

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

/* Opens what path_fd names. With root_squash, root may not read what the owner may. */
static int open_as_owner(int path_fd, int flags)
{
	char link[40];
	struct stat status;
	int fd;

	(void)snprintf(link, sizeof link, "/proc/self/fd/%d", path_fd);
	fd = open(link, flags);
	if (fd < 0 && errno == EACCES && fstat(path_fd, &status) == 0) {
		(void)setfsuid(status.st_uid);
		fd = open(link, flags);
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
	int fd = tree >= 0 ? open_as_owner(tree, DIR_FLAGS) : -1;

	if (tree >= 0) {
		(void)close(tree);
	}
	return fd;
}

/* Takes one step from a path that does not exist towards the directory in which it would be made.
 */
static void path_retreat(char path[PATH_MAX])
{
	char *name = strrchr(path, '/') + 1;
	char target[PATH_MAX] = "";

	if (readlink(path, target, sizeof target - 1) > 0) {
		name = target[0] == '/' ? path : name;
		(void)snprintf(name, PATH_MAX - (size_t)(name - path), "%s", target);
	} else {
		name[name > path + 1 ? -1 : 0] = '\0';
	}
}

/* A runner creates its image only at the boot. What root may not resolve is taken as it is. */
static bool data_find(const struct blx__storage *storage, const char *path, struct cover *cover)
{
	char at[PATH_MAX];
	char inside[PATH_MAX + 2];
	char real[PATH_MAX];
	bool is_resolved = false;
	bool ok;

	(void)snprintf(at, sizeof at, "%s", path);
	for (int i = 0; i < RESOLVE_STEPS_MAX; i++) {
		(void)snprintf(inside, sizeof inside, "%s/.", at);
		(void)!access(inside, F_OK); /* triggers an automount */
		is_resolved = realpath(at, real) != NULL;
		if (is_resolved || errno != ENOENT) {
			break;
		}
		path_retreat(at);
	}
	ok = cover_find(storage, is_resolved ? real : at, cover);
	cover->path = NULL;
	return ok;
}

static void shared_detach(struct blx__shared *shared)
{
	if (shared->fd >= 0) {
		(void)close(shared->fd);
	}
	*shared = (struct blx__shared){.fd = -1};
}

static bool shared_attach(struct blx__storage *storage, const struct blx__note *note, size_t index)
{
	struct blx__shared *shared = &storage->shared[index];
	const char *path = index < note->shared_count ? note->shared[index] : "";
	struct cover data = {.path = NULL};

	if (path[0] != '\0' && !data_find(storage, path, &data)) {
		return false;
	}
	if (is_own_disk(storage, note, &data)) {
		data.device[0] = '\0';
	}
	/* The data has been mounted again, or the definition has another path. */
	if (strcmp(shared->device, data.device) != 0 || strcmp(shared->path, path) != 0) {
		if (!blx__shared_sync(shared)) {
			return false;
		}
		shared_detach(shared);
	}
	(void)snprintf(shared->path, sizeof shared->path, "%s", path);
	memcpy(shared->device, data.device, sizeof shared->device);
	if (shared->device[0] != '\0' && shared->fd < 0) {
		shared->fd = copy_open(note, &data);
	}
	return true;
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

void blx__storage_init(struct blx__storage *storage, const char *mountinfo)
{
	*storage = (struct blx__storage){.mountinfo = mountinfo};
	for (size_t i = 0; i < BLX__DISKS_MAX; i++) {
		storage->shared[i].fd = -1;
	}
}

bool blx__storage_attach(struct blx__storage *storage, const struct blx__note *note)
{
	char devices[BLX__DISKS_MAX * BLX__MOUNT_DEVICE_SIZE] = "";
	char *end = devices;

	for (size_t i = 0; i < BLX__DISKS_MAX; i++) {
		if (!shared_attach(storage, note, i)) {
			return false;
		}
	}
	for (size_t i = 0; i < note->shared_count; i++) {
		end = stpcpy(stpcpy(end, i > 0 ? "," : ""), storage->shared[i].device);
	}
	storage->found[0] = '\0';
	found_add(storage, devices);
	return disks_add(storage, note);
}

void blx__storage_resume(struct blx__storage *storage, const struct blx__note *note)
{
	const char *at = storage->found;

	for (size_t i = 0; i < BLX__DISKS_MAX; i++) {
		struct blx__shared *shared = &storage->shared[i];
		size_t len = strcspn(at, ",\n");
		struct cover data;

		(void)snprintf(shared->device, sizeof shared->device, "%.*s", (int)len, at);
		at += len + (at[len] == ',');
		if (i >= note->shared_count) {
			continue;
		}
		memcpy(shared->path, note->shared[i], sizeof shared->path);
		if (len > 0 && data_find(storage, shared->path, &data) &&
			strcmp(shared->device, data.device) == 0) {
			shared->fd = copy_open(note, &data);
		}
	}
}

void blx__storage_detach(struct blx__storage *storage)
{
	for (size_t i = 0; i < BLX__DISKS_MAX; i++) {
		shared_detach(&storage->shared[i]);
	}
}

/* ---- the checks ----------------------------------------------------------------- */

/* Returns -1 unless the path is a block device, or an image on the file system of the copy. It
 * opens nothing else, because that may have an effect, as for a watchdog. */
static int disk_open(const struct blx__shared *shared)
{
	int path_fd = open(shared->path, O_PATH | O_CLOEXEC);
	struct stat status;
	struct stat root;
	int fd = -1;

	if (path_fd < 0) {
		return -1;
	}
	if (fstat(path_fd, &status) == 0 && fstat(shared->fd, &root) == 0 &&
		(S_ISBLK(status.st_mode) ||
			(S_ISREG(status.st_mode) && status.st_dev == root.st_dev))) {
		fd = open_as_owner(path_fd, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	}
	(void)close(path_fd);
	return fd;
}

/* A sync covers pages, also of mappings. It does not wait for a direct write or a rename whose
 * process was killed, and whose request still sits in a socket. But statfs(2) always asks the
 * server, behind those. A stale handle is an answer, and FUSE without its daemon writes nothing.
 *
 * An error of a sync is no proof, because the pages may be dirty again. The kernel reports a lost
 * write only once, so a later call succeeds if they are gone. */
static bool is_flushed(int fd, int (*flush)(int fd))
{
	struct statfs status;

	return flush(fd) == 0 &&
	       (fstatfs(fd, &status) == 0 || errno == ESTALE || errno == ENOTCONN) &&
	       flush(fd) == 0;
}

bool blx__shared_sync(const struct blx__shared *shared)
{
	bool ok;
	int errnum;
	int fd;

	if (shared->device[0] == '\0') {
		return true;
	}
	if (shared->fd < 0) {
		sync(); /* reaches file systems that are mounted nowhere, too */
		return true;
	}
	fd = disk_open(shared);
	if (fd < 0) {
		return is_flushed(shared->fd, syncfs);
	}
	ok = is_flushed(fd, fsync);
	errnum = errno;
	(void)close(fd);
	errno = errnum;
	return ok;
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
