/* SPDX-License-Identifier: Apache-2.0 */
/* A fresh directory for a test, like support/dirs.h, but without the internals of the library. */
#ifndef BLX_TESTS_COMPAT_DIRS_H
#define BLX_TESTS_COMPAT_DIRS_H

#include "support/test.h"

#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>

struct dirs {
	char root[64];
	char path[160]; /* of the last dirs_path() */
};

static inline void dirs_init(struct dirs *dirs)
{
	const char *tmp = getenv("TMPDIR");

	(void)snprintf(dirs->root, sizeof dirs->root, "%s/blx-XXXXXX", tmp != NULL ? tmp : "/tmp");
	cr_assert_not_null(mkdtemp(dirs->root));
}

static inline int dirs_remove(const char *path, const struct stat *info, int type, struct FTW *at)
{
	return remove(path);
}

static inline void dirs_finish(struct dirs *dirs)
{
	cr_assert_eq(nftw(dirs->root, dirs_remove, 16, FTW_DEPTH | FTW_PHYS), 0);
}

/* Returns "root/name", valid until the next call. */
static inline const char *dirs_path(struct dirs *dirs, const char *name)
{
	(void)snprintf(dirs->path, sizeof dirs->path, "%s/%s", dirs->root, name);
	return dirs->path;
}

#endif
