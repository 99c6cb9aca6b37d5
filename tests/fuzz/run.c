/* SPDX-License-Identifier: Apache-2.0 */
/* Runs a target, and finds what it does not free. */
#include "fuzz.h"

#include "cluster/raft/heap.h"
#include "support/scarce.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

bool fuzz_no_memory(void)
{
	return scarce_has_failed();
}

void fuzz_fail(const char *file, int line, const char *what)
{
	(void)fprintf(stderr, "%s:%d: does not hold: %s\n", file, line, what);
	abort();
}

static struct scarce run(
	const struct fuzz_target *target, const uint8_t *data, size_t len, unsigned long k)
{
	struct scarce memory;

	scarce_begin(k);
	blx__raft_heap_set();
	json_object_seed(1); /* the same input must always run in the same way */
	target->run(data, len);
	memory = scarce_end();
	if (memory.left != 0) {
		(void)fprintf(stderr, "%s: %ld allocations are left\n", target->name, memory.left);
		abort();
	}
	return memory;
}

void fuzz_run_failing(
	const struct fuzz_target *target, const uint8_t *data, size_t len, unsigned long k)
{
	(void)run(target, data, len, k);
}

unsigned long fuzz_run(const struct fuzz_target *target, const uint8_t *data, size_t len)
{
	return run(target, data, len, 0).made;
}

const struct fuzz_target *fuzz_find(const char *name)
{
	size_t i;

	for (i = 0; fuzz_targets[i] != NULL; i++) {
		if (strcmp(fuzz_targets[i]->name, name) == 0) {
			return fuzz_targets[i];
		}
	}
	return NULL;
}
