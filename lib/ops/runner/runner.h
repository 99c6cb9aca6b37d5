/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The directory of a microVM on this host, and the link "current" to its runner.
 *
 * Root runs scripts of "current". So root owns the link, and the directory is sticky: QEMU and the
 * helper make their own files there, and cannot replace the link.
 */
#ifndef BLX_OPS_RUNNER_H
#define BLX_OPS_RUNNER_H

#include "core/base/error.h"
#include "core/base/opts.h"

#include <blixard/runner.h>
#include <errno.h>
#include <limits.h>
#include <stdbool.h>
#include <string.h>

/* Returns what follows the last slash. Unlike basename(), it is the same in every C library. */
static inline const char *base_name(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash != NULL ? slash + 1 : path;
}

/* Sets the error of errno. */
static inline int blx__runner_fail(blx_error *error, const char *operation, const char *path)
{
	bool is_denied = errno == EACCES || errno == EPERM;
	int code = errno == ENOENT ? BLX_ENOENT : is_denied ? BLX_EPERM : BLX_EIO;

	return blx__error_set(error, code, "%s %s: %s%s", operation, path, strerror(errno),
		is_denied ? "; run this as root" : "");
}

/* Returns dir, or the default if it is NULL. */
const char *blx__runner_dir(const char *dir);

/* Makes the directory of a VM below dir, unless it exists, and notes it in runner. Refuses one that
 * another user controls, except that of microvm.nix for a caller that only makes the link. */
int blx__runner_home_make(
	const char *dir, const char *name, bool is_link_only, blx_runner *runner, blx_error *error);
/* Points "current" at the target, and notes its hash in runner. */
int blx__runner_install(blx_runner *runner, const char *target, blx_error *error);
/* Keeps Nix from deleting the machine's runners, if the target is in its store. */
int blx__runner_protect(const blx_runner *runner, const char *target, blx_error *error);
/* Makes the names in a directory durable. */
int blx__runner_sync(blx_error *error, const char *dir);

#endif
