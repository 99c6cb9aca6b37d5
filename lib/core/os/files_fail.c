/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/files_fail.h"

#include "core/os/data_path.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Finds the owner if the path is, or lies below, another user's file in a directory of this user.
 */
static bool find_other_owner(const char *path, uid_t *ret_uid)
{
	char part[PATH_MAX];
	struct stat info;
	struct stat parent;
	char *slash;

	(void)snprintf(part, sizeof part, "%s", path);
	while ((slash = strrchr(part, '/')) != NULL && lstat(part, &info) != 0) {
		*slash = '\0';
	}
	if (slash == NULL || info.st_uid == geteuid()) {
		return false;
	}
	*slash = '\0';
	*ret_uid = info.st_uid;
	return stat(part, &parent) == 0 && parent.st_uid == geteuid();
}

int blx__files_fail(blx_error *error, const char *what, const char *path, int errnum)
{
	int code = errnum == EMFILE || errnum == ENFILE ? BLX_EBUSY : blx__code_of_errno(errnum);
	uid_t uid;

	if (errnum == BLX__ERRNO_FOREIGN_LINK) {
		return blx__error_set(error, BLX_EPERM,
			"%s %s: root does not follow a user's link to a directory of another "
			"owner; "
			"remove the link, or give it to root with \"chown -h\"",
			what, path);
	}
	if (errnum == EACCES && find_other_owner(path, &uid)) {
		return blx__error_set(error, code,
			"%s %s: %s; it belongs to uid %u: give all such files back to uid %u with "
			"\"chown -R\"",
			what, path, strerror(errnum), (unsigned)uid, (unsigned)geteuid());
	}
	return blx__error_set(error, code, "%s %s: %s", what, path, strerror(errnum));
}
