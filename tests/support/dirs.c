/* SPDX-License-Identifier: Apache-2.0 */
#include "support/dirs.h"

#include "support/test.h"

#include "core/os/files.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static uint64_t env_random(struct blx__env *env)
{
	return ++((struct dirs *)env->impl)->random;
}

static const struct blx__env_ops env_ops = {.mono_ns = env_random, .random_u64 = env_random};

void dirs_init(struct dirs *dirs)
{
	memset(dirs, 0, sizeof *dirs);
	scratch_make(dirs->root);
	dirs->env = (struct blx__env){.ops = &env_ops, .files = &blx__files_posix, .impl = dirs};
}

void dirs_finish(struct dirs *dirs)
{
	unsigned tries = 0;

	/* A member that was left to end by itself may remove its files, too. */
	while (scratch_remove(dirs->root) != 0) {
		cr_assert(errno == ENOENT || errno == ENOTEMPTY, "%s", strerror(errno));
		if (access(dirs->root, F_OK) != 0) {
			break;
		}
		cr_assert_lt(++tries, 500);
		(void)poll(NULL, 0, 10);
	}
}

const char *dirs_path(struct dirs *dirs, const char *name)
{
	(void)snprintf(dirs->path, sizeof dirs->path, "%s/%s", dirs->root, name);
	return dirs->path;
}
