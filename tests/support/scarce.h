/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Counts the allocations of the library and of libjansson, and makes one of them fail. A test
 * repeats what it does with each allocation failing in turn, until none has failed. One thread.
 */
#ifndef BLX_TESTS_SCARCE_H
#define BLX_TESTS_SCARCE_H

#include <stdbool.h>

/* Only the k-th allocation from now on fails, from 1. 0: none fails. */
void scarce_begin(unsigned long k);
/* The k-th allocation from now on fails, and so do all later ones. */
void scarce_begin_lasting(unsigned long k);

struct scarce {
	unsigned long made; /* allocations since scarce_begin() */
	long left;          /* how many of them were not freed */
	bool failed;        /* one has failed */
};

/* Lets all allocations succeed again. */
struct scarce scarce_end(void);

/* Returns whether an allocation has failed since scarce_begin(). */
bool scarce_has_failed(void);

#endif
