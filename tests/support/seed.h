/* SPDX-License-Identifier: Apache-2.0 */
/* The seed of a random test. BLX_SEED overrides it, and both functions print it in that form. */
#ifndef BLX_TESTS_SEED_H
#define BLX_TESTS_SEED_H

#include <stdint.h>

uint64_t seed_or(uint64_t fixed);
/* Differs in each run. */
uint64_t seed_any(void);

#endif
