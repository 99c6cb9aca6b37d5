/* SPDX-License-Identifier: Apache-2.0 */
/* The next content of a file, in a hidden file beside it, until it replaces that atomically. */
#ifndef BLX_OPS_DISCOVERY_DRAFT_H
#define BLX_OPS_DISCOVERY_DRAFT_H

#include <blixard/error.h>
#include <limits.h>
#include <stdbool.h>
#include <stddef.h>

struct draft {
	const char *given;     /* borrowed; the file as the caller names it */
	char target[PATH_MAX]; /* the same without links */
	char path[PATH_MAX + 32];
};

/* Returns whether the file has exactly this content. */
bool blx__file_has(const char *path, const char *text, size_t len);

/* Writes a draft with the mode and the owner of the file. Then commit or discard it. */
int blx__draft_write(
	struct draft *draft, const char *file, const char *text, size_t len, blx_error *error);
/* Discards the draft after a failure. */
int blx__draft_commit(const struct draft *draft, blx_error *error);
void blx__draft_discard(const struct draft *draft);

#endif
