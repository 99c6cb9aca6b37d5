/* SPDX-License-Identifier: Apache-2.0 */
#include "replace.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define UNIQUE "XXXXXX"

/* Closes the descriptor. like NULL: the file keeps its owner and its mode. */
static int write_all(int fd, const char *text, const struct stat *like)
{
	bool is_written = dprintf(fd, "%s", text) >= 0 &&
			  (like == NULL || (fchown(fd, like->st_uid, like->st_gid) == 0 &&
						   fchmod(fd, like->st_mode & 07777) == 0)) &&
			  fsync(fd) == 0;
	int errnum = is_written ? 0 : errno;

	return close(fd) == 0 || errnum != 0 ? errnum : errno;
}

/* A daemon may own the directory, as for the target of /etc/resolv.conf, so this follows no link.
 */
static int create_draft(char *draft)
{
	size_t len = strlen(draft);

	if (len >= strlen(UNIQUE) && strcmp(draft + len - strlen(UNIQUE), UNIQUE) == 0) {
		return mkostemp(draft, O_CLOEXEC);
	}
	(void)unlink(draft);
	return open(draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
}

static int replace_in(int dir_fd, const struct replacement *replacement)
{
	int fd = create_draft(replacement->draft);
	int errnum;

	if (fd < 0) {
		return errno;
	}
	errnum = write_all(fd, replacement->text, replacement->like);
	if (errnum == 0 && replacement->approve != NULL) {
		errnum = replacement->approve(replacement->draft, dir_fd, replacement->data);
	}
	if (errnum == 0 && rename(replacement->draft, replacement->path) != 0) {
		errnum = errno;
	}
	if (errnum != 0) {
		(void)unlink(replacement->draft);
		return errnum;
	}
	return fsync(dir_fd) == 0 ? 0 : errno;
}

int replace_file(const struct replacement *replacement)
{
	const char *slash = strrchr(replacement->path, '/');
	char dir[PATH_MAX];
	int errnum;
	int fd;

	(void)snprintf(dir, sizeof dir, "%.*s.",
		slash != NULL ? (int)(slash - replacement->path) + 1 : 0, replacement->path);
	fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0) {
		return errno;
	}
	errnum = replace_in(fd, replacement);
	(void)close(fd);
	return errnum;
}

int replace_contents(const char *path, const char *text)
{
	int fd = open(path, O_WRONLY | O_TRUNC | O_CLOEXEC);

	return fd >= 0 ? write_all(fd, text, NULL) : errno;
}
