/* SPDX-License-Identifier: Apache-2.0 */
/* "program: {path: FILE}" in a file stands for the SHA-256 of that file's package. The cluster
 * stores only the checksum, so the same files give the same definition wherever they lie. */
#ifndef BLX_APPLY_PROGRAMS_H
#define BLX_APPLY_PROGRAMS_H

#include "ops/apply/desired.h"
#include "ops/apply/syntax.h"

/* Returns the path of a definition's program as the process can open it, for free(). base is as for
 * blx__files_read(). NULL: it has none, or out of memory. */
char *blx__program_source(const char *base, const struct node *definition);

/* Returns pair[1], the definition for the name pair[0], with a checksum in place of a path, and
 * notes the path in desired->packages. The syntax owns the result. NULL: an error was reported.
 * A path that does not exist is reported too, but gets a stand-in, and goes to *ret_absent. */
const struct node *blx__program_expand(struct desired *desired, struct syntax *syntax,
	const char *base, const struct section *section, const struct node *const pair[2],
	const char **ret_absent);

#endif
