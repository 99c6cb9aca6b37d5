/* SPDX-License-Identifier: Apache-2.0 */
#include "disks.h"

#include "files.h"

#include "core/base/error.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* The names with which the runner's and the helper's own files begin. */
static const char *const reserved[] = {
	"current/", "booted/", "toplevel/", "flake/", "runner-", "blixard-"};

const char *disk_short_path(const struct vm *vm, const char *path)
{
	size_t len = strlen(vm->dir);

	return strncmp(path, vm->dir, len) == 0 && path[len] == '/' ? path + len + 1 : path;
}

static bool is_below(const char *path)
{
	char rest[PATH_MAX + 2];

	(void)snprintf(rest, sizeof rest, "/%s/", path);
	for (size_t i = 0; i < sizeof reserved / sizeof reserved[0]; i++) {
		if (strncmp(rest + 1, reserved[i], strlen(reserved[i])) == 0) {
			return false;
		}
	}
	return strlen(path) < PATH_MAX && strstr(rest, "//") == NULL &&
	       strstr(rest, "/./") == NULL && strstr(rest, "/../") == NULL;
}

static bool is_named(const struct runner *runner, const char *path)
{
	for (size_t i = 0; i < runner->facts.volumes_count; i++) {
		if (strcmp(runner->facts.volumes[i].path, path) == 0) {
			return true;
		}
	}
	return false;
}

/* A runner that is not understood may use any path. The helper opens no shared disk. */
static bool is_beyond(const struct runner *runner, const char *path, bool is_shared)
{
	return strcmp(path, DISK_REST) == 0 ||
	       (is_shared && path[0] == '/' && runner->facts.unknown[0] != 0);
}

static const struct volume *volume_of(
	const struct vm *vm, const struct runner *runner, const char *path)
{
	for (size_t i = 0; i < runner->facts.volumes_count; i++) {
		const struct volume *volume = &runner->facts.volumes[i];

		if (strcmp(disk_short_path(vm, volume->path), disk_short_path(vm, path)) == 0) {
			return volume;
		}
	}
	return NULL;
}

int disks_read_usable(struct vm *vm, const struct runner *runner, struct disks *ret_disks)
{
	const json_t *list = json_object_get(vm->request->body, "disks");
	struct disks disks = {0};

	if ((list != NULL && !json_is_array(list)) || json_array_size(list) > DISKS_MAX) {
		return request_fail(vm->request, BLX_EINVAL,
			"read request: \"disks\" must be a list of at most %d", DISKS_MAX);
	}
	for (size_t i = 0; i < json_array_size(list); i++) {
		const char *path;
		const char *below;
		int shared = 0;

		if (json_unpack(json_array_get(list, i), "{s:s,s?b}", "path", &path, "shared",
			    &shared) != 0) {
			return request_fail(vm->request, BLX_EINVAL,
				"read request: a disk must be {\"path\": text, \"shared\": bool}");
		}
		below = is_named(runner, path) || is_beyond(runner, path, shared)
				? NULL
				: disk_short_path(vm, path);
		if (below != NULL && !is_below(below)) {
			disks.foreign = path;
			continue;
		}
		disks.at[disks.count++] = (struct disk){.path = path,
			.below = below,
			.volume = volume_of(vm, runner, path),
			.is_shared = shared};
		disks.local_count += !shared;
	}
	*ret_disks = disks;
	return 0;
}

int disks_read(struct vm *vm, const struct runner *runner, struct disks *ret_disks)
{
	int rv = disks_read_usable(vm, runner, ret_disks);

	if (rv == 0 && ret_disks->foreign != NULL) {
		return request_fail(vm->request, BLX_EPERM,
			"disk %.90s: neither an image below the VM's directory nor a drive "
			"or share of its runner; write the path as the runner does",
			ret_disks->foreign);
	}
	return rv;
}

/* Other VMs may share a drive that is read-only. Another format can name any file as its base. And
 * QEMU loads firmware from the VM's directory. */
int disk_check_writable(struct vm *vm, const struct runner *runner, const struct disk *disk)
{
	const struct volume *volume = volume_of(vm, runner, disk->path);
	bool is = volume != NULL && !volume->is_read_only && strcmp(volume->format, "raw") == 0;

	return is ? 0
		  : request_fail(vm->request, BLX_EPERM,
			    "write %.90s: not a writable drive of the runner with format=raw; copy "
			    "it by other means",
			    disk->path);
}

static void close_quietly(int fd)
{
	int cause = errno;

	(void)close(fd);
	errno = cause;
}

/* Closes dir. */
static int descend(int dir, const char *name)
{
	int fd = openat(dir, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	struct stat status;

	close_quietly(dir);
	if (fd >= 0 && (fstat(fd, &status) != 0 || S_ISLNK(status.st_mode))) {
		(void)close(fd);
		errno = ELOOP;
		return -1;
	}
	return fd;
}

int disk_open_dir(const struct disk *disk)
{
	const char *whole = disk->below != NULL ? disk->below : disk->path;
	char path[PATH_MAX];
	char *rest = path;
	int dir;

	(void)snprintf(path, sizeof path, "%.*s.", (int)(base_name(whole) - whole), whole);
	dir = open(disk->below != NULL ? "." : path, O_PATH | O_DIRECTORY | O_CLOEXEC);
	while (disk->below != NULL && dir >= 0 && rest != NULL) {
		dir = descend(dir, strsep(&rest, "/"));
	}
	return dir;
}

int disk_open(const struct disk *disk)
{
	int flags = O_RDONLY | O_NONBLOCK | O_CLOEXEC | (disk->below != NULL ? O_NOFOLLOW : 0);
	int dir = disk_open_dir(disk);
	struct stat status;
	int fd;

	if (dir < 0) {
		return -1;
	}
	fd = openat(dir, base_name(disk->path), flags);
	close_quietly(dir);
	if (fd >= 0 && disk->below != NULL &&
		(fstat(fd, &status) != 0 || !S_ISREG(status.st_mode))) {
		(void)close(fd);
		errno = EPERM;
		return -1;
	}
	return fd;
}

int disk_fail(struct vm *vm, const char *operation, const char *path)
{
	if (errno == ELOOP) {
		return request_fail(vm->request, BLX_EPERM,
			"%s %.90s: only a drive of the runner may have symbolic links; write the "
			"path as the runner does",
			operation, path);
	}
	return request_fail(vm->request, blx__code_of_errno(errno), "%s %.120s: %s", operation,
		path, strerror(errno));
}

bool disk_is(const struct disk *disk, const char *path)
{
	struct stat a;
	struct stat b;

	return strcmp(disk->path, path) == 0 ||
	       (stat(disk->path, &a) == 0 && stat(path, &b) == 0 && a.st_dev == b.st_dev &&
		       a.st_ino == b.st_ino);
}

bool disks_have(const struct disks *disks, const char *path)
{
	for (size_t i = 0; i < disks->count; i++) {
		if (disk_is(&disks->at[i], path)) {
			return true;
		}
	}
	return false;
}

bool disks_have_volume(const struct disks *disks, const struct volume *volume)
{
	for (size_t i = 0; i < disks->count; i++) {
		if (disks->at[i].volume == volume || disk_is(&disks->at[i], volume->path)) {
			return true;
		}
	}
	return false;
}

/* Also for block devices. Returns -1 and errno on failure. */
static int64_t size_of(const struct disk *disk)
{
	int fd = disk_open(disk);
	int64_t size;

	if (fd < 0) {
		return -1;
	}
	size = lseek(fd, 0, SEEK_END);
	(void)close(fd);
	return size;
}

bool disks_sizes(const struct disks *disks, char ret_sizes[DISKS_SIZES_MAX + 1])
{
	char sizes[DISKS_MAX * 24] = "";
	size_t len = 0;

	for (size_t i = 0; i < disks->count; i++) {
		int64_t size;

		if (disks->at[i].is_shared) {
			continue;
		}
		size = size_of(&disks->at[i]);
		if (size < 0) {
			return false;
		}
		len += (size_t)snprintf(sizes + len, sizeof sizes - len, "%" PRIx64 ",", size);
	}
	if (len > DISKS_SIZES_MAX) {
		return false;
	}
	memcpy(ret_sizes, sizes, len + 1);
	return true;
}
