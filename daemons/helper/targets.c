/* SPDX-License-Identifier: Apache-2.0 */
#include "targets.h"

#include "files.h"
#include "qmp.h"

#include "core/base/error.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define UNUSED_MARK S_ISVTX
#define QMP_WAIT_MS 2000

static bool is_unused(const struct stat *image)
{
	return S_ISREG(image->st_mode) && (image->st_mode & UNUSED_MARK) != 0 &&
	       image->st_uid == geteuid();
}

/* Creates no other file. A crash may leave the image empty, and the next call then continues. */
static bool create_image(const struct disk *disk, int64_t size, bool exists)
{
	int flags = O_WRONLY | O_NOFOLLOW | O_CLOEXEC | (exists ? 0 : O_CREAT | O_EXCL);
	int dir = disk_open_dir(disk);
	int fd = dir >= 0 ? openat(dir, base_name(disk->path), flags, 0600 | UNUSED_MARK) : -1;
	bool is_made = fd >= 0 && ftruncate(fd, size) == 0 && fsync(fd) == 0;
	int cause = errno;

	if (fd >= 0) {
		(void)close(fd);
	}
	if (dir >= 0) {
		(void)close(dir);
	}
	errno = cause;
	return is_made;
}

static int check_kind(struct vm *vm, const struct disk *disk, struct stat *ret_image)
{
	int fd = disk_open(disk);
	int rv = fd >= 0 && fstat(fd, ret_image) == 0 ? 0 : disk_fail(vm, "open", disk->path);

	if (fd >= 0) {
		(void)close(fd);
	}
	if (rv == 0 && !S_ISREG(ret_image->st_mode)) {
		return request_fail(vm->request, BLX_ECONFLICT,
			"mirror to %.80s: not a regular file; declare it as shared if both hosts "
			"reach it, or copy it by other means",
			disk->path);
	}
	return rv;
}

static int check_consent(struct vm *vm, const struct disk *disk, const struct stat *image)
{
	if (is_unused(image) || json_is_true(json_object_get(vm->request->body, "replace"))) {
		return 0;
	}
	return request_fail(vm->request, BLX_EEXIST,
		"mirror to %.70s: it exists; declare it as shared if both hosts reach this file, "
		"or use --replace if it is an old copy",
		disk->path);
}

/* QEMU locks single bytes of each image that it has open. */
static bool is_locked(const struct disk *disk)
{
	struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
	int fd = disk_open(disk);
	bool is = fd >= 0 && fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;

	if (fd >= 0) {
		(void)close(fd);
	}
	return is;
}

/* A repeated request finds the locks of the receiving QEMU. That QEMU checks for other locks when
 * it exports the image. */
static bool has_qemu(struct vm *vm, const struct runner *runner)
{
	struct qmp qmp;
	int rv = qmp_open(&qmp, vm->request, runner->qmp, now_ms() + QMP_WAIT_MS);

	qmp_close(&qmp);
	return rv == 0;
}

static int make_image(
	struct vm *vm, const struct runner *runner, const struct disk *disk, int64_t size)
{
	struct stat image = {0};
	int rv = disk_check_writable(vm, runner, disk);

	if (rv == 0) {
		rv = check_kind(vm, disk, &image);
	}
	if (rv == BLX_ENOENT || (rv == 0 && is_unused(&image) && image.st_size == 0)) {
		return create_image(disk, size, rv == 0)
			       ? 0
			       : request_fail(vm->request, blx__code_of_errno(errno),
					 "make image %.100s: %s; see ReadWritePaths= in "
					 "blixard-helper(8)",
					 disk->path, strerror(errno));
	}
	if (rv != 0) {
		return rv;
	}
	if (image.st_size != size) {
		return request_fail(vm->request, BLX_ECONFLICT,
			"make image %.80s: it exists with %" PRId64 " bytes instead of %" PRId64
			"; move it away",
			disk->path, (int64_t)image.st_size, size);
	}
	if (is_locked(disk) && !has_qemu(vm, runner)) {
		return request_fail(vm->request, BLX_EINUSE,
			"mirror to %.80s: a process has locked it; declare it as shared if both "
			"hosts reach this file",
			disk->path);
	}
	return check_consent(vm, disk, &image);
}

int targets_make(struct vm *vm, const struct runner *runner, const struct disks *disks)
{
	const char *sizes = text_of(vm->request->body, "sizes");
	int64_t parsed[DISKS_MAX];
	size_t count = 0;
	int rv = 0;

	while (count < DISKS_MAX && strspn(sizes, "0123456789abcdef") - 1 < 15) {
		char *end;

		parsed[count++] = strtoll(sizes, &end, 16);
		sizes = *end == ',' ? end + 1 : "?";
	}
	if (*sizes != 0 || count != disks->local_count) {
		return request_fail(vm->request, BLX_EINVAL,
			"prepare %s: \"sizes\" does not describe its local disks; check that they "
			"exist on the source",
			vm->name);
	}
	count = 0;
	for (size_t i = 0; i < disks->count && rv == 0; i++) {
		if (!disks->at[i].is_shared) {
			rv = make_image(vm, runner, &disks->at[i], parsed[count++]);
		}
	}
	return rv;
}

int targets_check(struct vm *vm, const struct disks *disks)
{
	int rv = 0;

	for (size_t i = 0; i < disks->count && rv == 0; i++) {
		struct stat image = {0};

		if (!disks->at[i].is_shared && (rv = check_kind(vm, &disks->at[i], &image)) == 0) {
			rv = check_consent(vm, &disks->at[i], &image);
		}
	}
	return rv;
}

bool target_is_marked(const char *path)
{
	struct stat image;

	return stat(path, &image) == 0 && is_unused(&image);
}

/* The helper can open every image that it has made. */
int target_release(struct vm *vm, const struct disk *disk)
{
	struct stat image;
	int fd;
	int rv = 0;

	if (stat(disk->path, &image) != 0 || !is_unused(&image) || (fd = disk_open(disk)) < 0) {
		return 0;
	}
	if (fchmod(fd, image.st_mode & 0777) != 0 || fsync(fd) != 0) {
		rv = disk_fail(vm, "remove the sticky bit of", disk->path);
	}
	(void)close(fd);
	return rv;
}
