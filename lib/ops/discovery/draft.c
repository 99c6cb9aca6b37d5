/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/discovery/draft.h"

#include "core/base/error.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

bool blx__file_has(const char *path, const char *text, size_t len)
{
	FILE *file = fopen(path, "re");
	size_t at = 0;
	int byte;

	if (file == NULL) {
		return false;
	}
	while ((byte = getc(file)) != EOF && at < len && byte == (unsigned char)text[at]) {
		at++;
	}
	(void)fclose(file);
	return byte == EOF && at == len;
}

/* Only root can keep the owner. A hardened unit kills the process even for a needless fchown(). */
static bool keep_owner(int fd, const struct stat *old)
{
	struct stat own;

	return (fstat(fd, &own) == 0 && own.st_uid == old->st_uid && own.st_gid == old->st_gid) ||
	       fchown(fd, old->st_uid, old->st_gid) == 0 ||
	       fchown(fd, (uid_t)-1, old->st_gid) == 0 || errno == EPERM;
}

/* old is NULL for a new file. Returns whether it has succeeded. */
static bool file_write(const char *path, const struct stat *old, const char *text, size_t len)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, old != NULL ? 0600 : 0666);
	FILE *file = fd >= 0 ? fdopen(fd, "w") : NULL;
	bool ok = file != NULL;

	if (ok && old != NULL) {
		ok = keep_owner(fd, old) && fchmod(fd, old->st_mode & 0777) == 0;
	}
	ok = ok && fwrite(text, 1, len, file) == len && fflush(file) == 0 && fsync(fd) == 0;
	if (file != NULL) {
		(void)fclose(file);
	} else if (fd >= 0) {
		(void)close(fd);
	}
	return ok;
}

static int draft_fail(const struct draft *draft, int errnum, blx_error *error)
{
	blx__draft_discard(draft);
	return blx__error_set(error, blx__code_of_errno(errnum), "write %.200s: %s", draft->given,
		strerror(errnum));
}

/* A link stays, and its target is replaced. The draft is hidden, so that a pattern which includes
 * all files of the directory does not match it. */
int blx__draft_write(
	struct draft *draft, const char *file, const char *text, size_t len, blx_error *error)
{
	const char *slash;
	const char *name;
	struct stat old;
	bool exists = stat(file, &old) == 0;

	draft->given = file;
	draft->path[0] = '\0';
	if (realpath(file, draft->target) == NULL &&
		snprintf(draft->target, sizeof draft->target, "%s", file) >= PATH_MAX) {
		return draft_fail(draft, ENAMETOOLONG, error);
	}
	slash = strrchr(draft->target, '/');
	name = slash != NULL ? slash + 1 : draft->target;
	if (snprintf(draft->path, sizeof draft->path, "%.*s.%s.%ld", (int)(name - draft->target),
		    draft->target, name, (long)getpid()) < 0) {
		return draft_fail(draft, errno, error);
	}
	blx__draft_discard(draft);
	return file_write(draft->path, exists ? &old : NULL, text, len)
		       ? 0
		       : draft_fail(draft, errno, error);
}

int blx__draft_commit(const struct draft *draft, blx_error *error)
{
	return rename(draft->path, draft->target) == 0 ? 0 : draft_fail(draft, errno, error);
}

void blx__draft_discard(const struct draft *draft)
{
	(void)unlink(draft->path);
}
