/* SPDX-License-Identifier: Apache-2.0 */
/* The time that a story gives to a fact. */
#ifndef BLX_TESTS_PLAN_PERIOD_H
#define BLX_TESTS_PLAN_PERIOD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct period {
	uint64_t ns;   /* 0: the fact must be true at once */
	bool is_whole; /* it must stay true; otherwise it must become true */
};

/* Cuts "within 5 s" or "for 5 s" off the end of the words. */
struct period period_cut(char **words, size_t count);

#endif
