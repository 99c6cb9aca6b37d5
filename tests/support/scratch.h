/* SPDX-License-Identifier: Apache-2.0 */
/* A fresh directory for a test, and whole files in it. */
#ifndef BLX_TESTS_SUPPORT_SCRATCH_H
#define BLX_TESTS_SUPPORT_SCRATCH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define SCRATCH_SIZE 64 /* a socket's path in it must fit its address */

void scratch_make(char ret_path[SCRATCH_SIZE]);
/* Removes the directory with all that is in it. Returns 0, or -1 with errno. */
int scratch_remove(const char *path);

struct scratch {
	char dir[SCRATCH_SIZE];
	char path[160]; /* of the last scratch_path() */
};

void scratch_init(struct scratch *scratch);
void scratch_finish(struct scratch *scratch);

/* "dir/name", valid until the next call. */
const char *scratch_path(struct scratch *scratch, const char *name);

bool scratch_has(struct scratch *scratch, const char *name);
void scratch_write(struct scratch *scratch, const char *name, const void *data, size_t len);
/* All bytes, to be freed with free(). */
uint8_t *scratch_read(struct scratch *scratch, const char *name, size_t *ret_len);
/* How many files are in it. */
size_t scratch_count(struct scratch *scratch);

/* What BLX_TEST_SCALE says, 1 without it. */
unsigned scratch_scale(void);

#endif
