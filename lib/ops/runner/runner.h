/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The directory of a microVM on this host, and the link "current" to its runner.
 *
 * Root runs scripts of "current". So root owns the link, and the directory is sticky: QEMU and the
 * helper make their own files there, and cannot replace the link.
 */
#ifndef BLX_CLI_RUNNER_H
#define BLX_CLI_RUNNER_H

#include "ctx.h"

#include <limits.h>
#include <string.h>

struct runner_home {
	const char *name; /* borrowed */
	char path[PATH_MAX];
};

/* Returns what follows the last slash. Unlike basename(), it is the same in every C library. */
static inline const char *base_name(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash != NULL ? slash + 1 : path;
}

/* Returns the directory of all machines: --dir, or its default. */
const char *runner_dir(const struct ctx *ctx);

/* These return 0, or the exit code after printing the error. */

/* Makes the directory of a VM below --dir, unless it exists. Refuses one that another user
 * controls, except that of microvm.nix for a caller that only makes the link. */
int runner_home_make(
	const struct ctx *ctx, const char *name, bool is_link_only, struct runner_home *ret_home);
/* Points "current" at the target, and prints the result. */
int runner_install(const struct ctx *ctx, const struct runner_home *home, const char *target);
/* Makes the names in a directory durable. */
int runner_sync(const struct ctx *ctx, const char *dir);
/* Prints the error of errno. */
int runner_fail(const struct ctx *ctx, const char *operation, const char *path);

#endif
