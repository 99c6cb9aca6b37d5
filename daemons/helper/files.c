/* SPDX-License-Identifier: Apache-2.0 */
#include "files.h"

#include "core/base/error.h"
#include "core/base/mem.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define READ_MAX (1 << 20)

static char *read_text(int fd)
{
	struct stat status;
	size_t size;
	char *text;

	if (fstat(fd, &status) != 0 || !S_ISREG(status.st_mode)) {
		return NULL;
	}
	size = status.st_size < READ_MAX ? (size_t)status.st_size : READ_MAX;
	text = blx__calloc(size + 1, 1);
	if (text != NULL && read(fd, text, size) != (ssize_t)size) {
		blx__free(text);
		return NULL;
	}
	return text;
}

char *file_read(const char *dir, const char *name)
{
	BLX__CLEANUP_FREE char *path = blx__strjoin(dir, "/", name);
	int fd = path != NULL ? open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC) : -1;
	char *text;

	if (fd < 0) {
		return NULL;
	}
	text = read_text(fd);
	(void)close(fd);
	return text;
}

bool file_exists(const char *dir, const char *name)
{
	char path[PATH_MAX];

	(void)snprintf(path, sizeof path, "%s/%s", dir, name);
	return access(path, F_OK) == 0;
}

static bool publish(const char *draft, const char *path, bool is_kept)
{
	return is_kept ? link(draft, path) == 0 || errno == EEXIST : rename(draft, path) == 0;
}

int file_write(struct request *request, const char *path, const char *text, bool is_kept)
{
	char draft[] = "blixard-draft.XXXXXX";
	int fd = mkostemp(draft, O_CLOEXEC);
	int rv = 0;

	if (fd < 0 || !write_all(fd, text, strlen(text)) || fsync(fd) != 0 ||
		!publish(draft, path, is_kept)) {
		rv = request_fail(request, blx__code_of_errno(errno),
			"write %s: %s; the user microvm must be able to write to the VM's "
			"directory",
			path, strerror(errno));
	}
	if (fd >= 0) {
		(void)close(fd);
		(void)unlink(draft);
	}
	return rv;
}
