/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/embed/owner.h"

#include <sys/stat.h>
#include <unistd.h>

int blx__owner_check(const char *operation, const char *dir, blx_error *error)
{
	struct stat info;

	if (stat(dir, &info) != 0 || info.st_uid == geteuid()) {
		return 0;
	}
	return blx__error_set(error, BLX_EPERM,
		"%s: %s belongs to the user with uid %u; run this as that user", operation, dir,
		(unsigned)info.st_uid);
}
