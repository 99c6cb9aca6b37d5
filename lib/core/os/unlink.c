/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/unlink.h"

#include "core/base/mem.h"
#include "core/os/data_path.h"
#include "core/os/fd.h"
#include "core/os/fiber.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

/* Larger than a segment of the log. The log's own thread removes those, so steps would only make
 * the next write wait longer. */
#define LARGE_BYTES ((off_t)16 << 20)

/* Each step has a sync, and a member that stops waits for all steps. */
#define STEP_BYTES_MIN ((off_t)2 << 20)
#define STEPS_MAX      256

/* Returns a descriptor if the path names a large file that may be written. Otherwise -1. */
static int open_if_large(struct blx__at at)
{
	struct stat info;

	if (fstatat(at.fd, at.path, &info, AT_SYMLINK_NOFOLLOW) != 0 || !S_ISREG(info.st_mode) ||
		info.st_size <= LARGE_BYTES) {
		return -1;
	}
	return blx__fd_openat(at.fd, at.path, O_WRONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0);
}

/* A user may be copying a backup, and must get all of it. The kernel grants a write lease only
 * for a file that is open nowhere else. It announces a further open by SIGIO, which would end the
 * program, whereas SIGURG is ignored by default. */
static bool is_only_descriptor(int fd)
{
	return fcntl(fd, F_SETSIG, SIGURG) == 0 && fcntl(fd, F_SETLEASE, F_WRLCK) == 0 &&
	       fcntl(fd, F_SETLEASE, F_UNLCK) == 0;
}

/* A power cut must not bring the name back with a part of the content. */
static bool sync_parent(const struct blx__files *files, const char *path)
{
	BLX__CLEANUP_FREE char *copy = blx__strdup(path);

	return copy != NULL && files->ops->sync_dir(files, dirname(copy), NULL) == 0;
}

/* Without the syncs, a journal would free the blocks of all steps in one commit. After a failure,
 * close() frees the rest. */
static void truncate_in_steps(int fd, off_t size)
{
	off_t step = size / STEPS_MAX > STEP_BYTES_MIN ? size / STEPS_MAX : STEP_BYTES_MIN;

	while (size > step && ftruncate(fd, size - step) == 0 && fdatasync(fd) == 0) {
		size -= step;
		blx__fiber_yield();
	}
}

int blx__unlink_gradually(const struct blx__files *files, const char *path)
{
	BLX__CLEANUP_DATA_PATH struct blx__data_path found;
	bool is_found = blx__data_path_resolve(files->data_dir, path, false, &found);
	int fd = is_found ? open_if_large(found.at) : -1;
	int rv = is_found ? unlinkat(found.at.fd, found.at.path, 0) : -1;
	int errnum = errno;
	struct stat info;

	if (fd < 0) {
		return rv;
	}
	if (fstat(fd, &info) == 0 && info.st_nlink == 0 && is_only_descriptor(fd) &&
		sync_parent(files, path)) {
		truncate_in_steps(fd, info.st_size);
	}
	(void)close(fd);
	errno = errnum;
	return rv;
}
