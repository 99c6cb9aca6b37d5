/* SPDX-License-Identifier: Apache-2.0 */
/* The fixture of tests that need one member and nothing else. */
#ifndef BLX_TESTS_API_ONE_FIXTURE_H
#define BLX_TESTS_API_ONE_FIXTURE_H

#include "one.h"

static struct one one;

static inline void begin(void)
{
	one_init(&one, false);
}

static inline void begin_remote(void)
{
	one_init(&one, true);
}

static inline void end(void)
{
	one_finish(&one);
}

#endif
