/* SPDX-License-Identifier: Apache-2.0 */
/* The errors and warnings of "apply", each with its file and line. */
#ifndef BLX_APPLY_PROBLEMS_H
#define BLX_APPLY_PROBLEMS_H

#include <blixard/error.h>
#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

/* Further errors, and further warnings, are only counted. */
#define PROBLEM_MESSAGE_SIZE 1024 /* has room for the list of all fields */
#define PROBLEMS_MAX         50

struct place {
	const char *file; /* borrowed; NULL: the text has no name */
	size_t line;      /* from 1; 0: none */
};

/* Zeroed memory has no problems. */
struct problems {
	json_t *list; /* owned; as docs/schema/apply.json has them; NULL: none */
	size_t errors;
	size_t warnings;
	blx_error first;       /* the first error, with its place in the message */
	blx_error first_fatal; /* likewise, but for a "path" at which there is no file */
};

/* Adds an error, and returns its code. */
__attribute__((format(printf, 4, 5))) int blx__problems_add(
	struct problems *problems, struct place at, int code, const char *format, ...);
__attribute__((format(printf, 3, 4))) void blx__problems_warn(
	struct problems *problems, struct place at, const char *format, ...);
/* Adds a warning that a right file can get too, and that --strict therefore allows. */
__attribute__((format(printf, 3, 4))) void blx__problems_advise(
	struct problems *problems, struct place at, const char *format, ...);
int blx__problems_no_memory(struct problems *problems);

/* Returns 0, or the code of the first error, and copies that error as one of a refused write. */
int blx__problems_error(const struct problems *problems, blx_error *error);

/* Appends the problems to a JSON array, with the number of those left out. Returns -1 if out of
 * memory. */
int blx__problems_list(const struct problems *problems, json_t *array);

/* Orders such an array by file and line. Those without a file come last. */
void blx__problems_sort(json_t *array);

void blx__problems_finish(struct problems *problems);

#endif
