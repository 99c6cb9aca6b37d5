/* SPDX-License-Identifier: Apache-2.0 */
/* Finds what would keep the hosts from getting or running the program of a definition. */
#ifndef BLX_APPLY_PROGRAM_CHECK_H
#define BLX_APPLY_PROGRAM_CHECK_H

#include "ops/apply/program_files.h"
#include "ops/apply/syntax.h"

#define PROGRAM_TOKEN_WORD "${BLIXARD_TOKEN}"

/* All is borrowed. */
struct program_check {
	struct syntax *syntax; /* gets the warnings */
	const char *kind;      /* of the definition, like its name */
	const char *name;
	const struct node *definition;
	const struct node *program;
	const struct program_files *files; /* of a path; NULL: out of memory */
};

/* Returns NULL if the field is missing or null. map may be NULL, or of any kind. */
const struct node *blx__program_field(const struct node *map, const char *name);

/* For a program with a path, whose package has this checksum. Sets *error if it cannot work. */
void blx__program_check_files(
	const struct program_check *check, const char *sha256, blx_error *error);

/* For any other program. */
void blx__program_check_url(const struct program_check *check);

#endif
