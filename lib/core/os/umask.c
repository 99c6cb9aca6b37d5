/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/umask.h"

#include "core/os/fd.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#define MODE_BITS 07777

void blx__umask_undo_file(int fd)
{
	struct stat info;

	if (fstat(fd, &info) == 0 && S_ISREG(info.st_mode) && info.st_size == 0 &&
		(info.st_mode & 0600) != 0600) {
		(void)fchmod(fd, (info.st_mode & MODE_BITS) | 0600);
	}
}

/* Root must not follow a link that has replaced the directory. Other users may be unable to open
 * the directory. */
void blx__umask_undo_dir(int dir_fd, const char *path)
{
	struct stat info;
	mode_t mode;
	int fd;

	if (fstatat(dir_fd, path, &info, AT_SYMLINK_NOFOLLOW) != 0 || !S_ISDIR(info.st_mode) ||
		(info.st_mode & S_IRWXU) == S_IRWXU) {
		return;
	}
	mode = (info.st_mode & MODE_BITS) | S_IRWXU;
	fd = blx__fd_openat(dir_fd, path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC, 0);
	if (fd >= 0) {
		(void)fchmod(fd, mode);
		(void)close(fd);
	} else if (geteuid() != 0) {
		(void)fchmodat(dir_fd, path, mode, 0);
	}
}
