/* SPDX-License-Identifier: Apache-2.0 */
/* Replaces a file atomically and durably, by a draft beside it. The functions return 0 or an errno.
 */
#ifndef BLX_CLI_REPLACE_H
#define BLX_CLI_REPLACE_H

#include <sys/stat.h>

/* All pointers are borrowed. */
struct replacement {
	const char *path; /* behind all links */
	/* The path of the draft. A name that ends in XXXXXX is made unique, for runs side by side.
	 * Any other replaces the draft of an interrupted run. */
	char *draft;
	const char *text;
	const struct stat *like; /* the owner and the mode that the file gets */
	/* Called between the write and the rename, which its failure prevents. May be NULL. */
	int (*approve)(const char *draft, int dir_fd, const void *data);
	const void *data;
};

/* Leaves no draft. */
int replace_file(const struct replacement *replacement);

/* Not atomic: for a file that is a mount. */
int replace_contents(const char *path, const char *text);

#endif
