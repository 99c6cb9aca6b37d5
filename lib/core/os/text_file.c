/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/text_file.h"

#include "core/base/crc32c.h"
#include "core/base/mem.h"
#include "core/os/fd.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PATH_SIZE 4096

/* Name of the temporary file, which is in the directory of the target. It does not contain the name
 * of the target, so that a name of any length is possible. blx__file_replace() appends a checksum
 * of that name. */
#define TMP ".blixard.new"

/* A fifo cannot block the caller, and a terminal cannot become the process's controlling
 * one. */
#define READ_FLAGS (O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY)

static int fail(blx_error *error, const char *what, const char *path)
{
	int errnum = errno;

	return blx__error_set(
		error, blx__code_of_errno(errnum), "%s %s: %s", what, path, strerror(errnum));
}

/* Returns 0 or a negative errno. */
static int write_all(int fd, const char *text, size_t len)
{
	while (len > 0) {
		ssize_t n = write(fd, text, len);

		if (n < 0 && errno != EINTR) {
			return -errno;
		}
		text += n > 0 ? n : 0;
		len -= n > 0 ? (size_t)n : 0;
	}
	return 0;
}

static bool is_name(const char *name)
{
	return name[0] != '\0' && strchr(name, '/') == NULL && strcmp(name, ".") != 0 &&
	       strcmp(name, "..") != 0;
}

static int put_via(int dir_fd, const char *tmp, const char *name, const char *text, size_t len)
{
	int fd;
	int rv;

	if (!is_name(name)) {
		return -EINVAL;
	}
	(void)unlinkat(dir_fd, tmp, 0); /* left by a run that was killed, or made by a user */
	fd = blx__fd_openat(
		dir_fd, tmp, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0644);
	if (fd < 0) {
		return -errno;
	}
	rv = write_all(fd, text, len);
	if (close(fd) != 0 && rv == 0) {
		rv = -errno;
	}
	if (rv == 0 && renameat(dir_fd, tmp, dir_fd, name) != 0) {
		rv = -errno;
	}
	if (rv != 0) {
		(void)unlinkat(dir_fd, tmp, 0);
	}
	return rv;
}

int blx__file_put_at(int dir_fd, const char *name, const char *text, size_t len)
{
	return put_via(dir_fd, TMP, name, text, len);
}

bool blx__file_is_at(int dir_fd, const char *name, const char *text, size_t len)
{
	int fd = is_name(name) ? blx__fd_openat(dir_fd, name, READ_FLAGS | O_NOFOLLOW, 0) : -1;
	char part[1024];
	struct stat stat;
	size_t at = 0;
	ssize_t n = 1;

	if (fd >= 0 && fstat(fd, &stat) == 0 && S_ISREG(stat.st_mode)) {
		while (at <= len && (n = read(fd, part, sizeof part)) > 0 &&
			(size_t)n <= len - at && memcmp(part, text + at, (size_t)n) == 0) {
			at += (size_t)n;
		}
	}
	if (fd >= 0) {
		(void)close(fd);
	}
	return n == 0 && at == len;
}

int blx__file_replace(const char *path, const char *text, size_t len, blx_error *error)
{
	const char *slash = strrchr(path, '/');
	const char *name = slash != NULL ? slash + 1 : path;
	char tmp[sizeof TMP ".01234567"];
	char dir[PATH_SIZE];
	int fd;
	int rv;

	if ((size_t)(name - path) + 2 > sizeof dir) {
		return blx__error_set(error, BLX_EINVAL, "write %.200s: too long", path);
	}
	memcpy(dir, path, (size_t)(name - path));
	(void)strcpy(dir + (name - path), "."); /* also correct for "a/", "/" and "" */
	fd = blx__fd_open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC, 0);
	if (fd < 0) {
		return fail(error, "write", path);
	}
	(void)snprintf(tmp, sizeof tmp, TMP ".%08" PRIx32, blx__crc32c(0, name, strlen(name)));
	rv = put_via(fd, tmp, name, text, len);
	(void)close(fd);
	errno = -rv;
	return rv == 0 ? 0 : fail(error, "write", path);
}

int blx__dir_open_at(int dir_fd, const char *name, bool make)
{
	int fd;

	if (!is_name(name)) {
		return -EINVAL;
	}
	if (make && mkdirat(dir_fd, name, 0755) != 0 && errno != EEXIST) {
		return -errno;
	}
	fd = blx__fd_openat(
		dir_fd, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0);
	return fd >= 0 ? fd : -errno;
}

int blx__dir_make(const char *path, blx_error *error)
{
	char part[PATH_SIZE];
	char *at;

	if ((size_t)snprintf(part, sizeof part, "%s", path) >= sizeof part) {
		return blx__error_set(error, BLX_EINVAL, "make %.200s: too long", path);
	}
	for (at = part + 1; *at != '\0'; at++) {
		if (*at == '/') {
			*at = '\0';
			(void)mkdir(part, 0755);
			*at = '/';
		}
	}
	return mkdir(part, 0755) == 0 || errno == EEXIST ? 0 : fail(error, "make", path);
}

/* Returns the text with a NUL after it, or NULL if it cannot be read. Free with blx__free(). */
static char *read_all(int fd, size_t len)
{
	char *text = blx__malloc(len + 1);
	size_t at = 0;

	while (text != NULL && at < len) {
		ssize_t n = read(fd, text + at, len - at);

		if (n <= 0 || memchr(text + at, '\0', (size_t)n) != NULL) {
			blx__free(text);
			return NULL;
		}
		at += (size_t)n;
	}
	if (text != NULL) {
		text[len] = '\0';
	}
	return text;
}

char *blx__file_read(const char *path, int flags, size_t max)
{
	int fd = blx__fd_open(path, READ_FLAGS | flags, 0);
	struct stat stat;
	char *text = NULL;

	if (fd >= 0 && fstat(fd, &stat) == 0 && S_ISREG(stat.st_mode) &&
		(size_t)stat.st_size < max) {
		text = read_all(fd, (size_t)stat.st_size);
	}
	if (fd >= 0) {
		(void)close(fd);
	}
	return text;
}

void blx__kernel_file_read(const char *path, char *ret_text, size_t size)
{
	int fd = blx__fd_open(path, READ_FLAGS, 0);
	ssize_t len = fd >= 0 ? read(fd, ret_text, size - 1) : 0;

	ret_text[len > 0 ? len : 0] = '\0';
	if (fd >= 0) {
		(void)close(fd);
	}
}
