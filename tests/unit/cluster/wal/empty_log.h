/* SPDX-License-Identifier: Apache-2.0 */
/* The fixture of tests that begin with an empty log. */
#ifndef BLX_TESTS_WAL_EMPTY_LOG_H
#define BLX_TESTS_WAL_EMPTY_LOG_H

#include "unit/cluster/wal/world.h"

#include <stdlib.h>

static struct world *world;

static inline void begin(void)
{
	world = malloc(sizeof *world);
	world_init(world, 1);
	world_create(world);
}

static inline void end(void)
{
	world_finish(world);
	free(world);
}

#endif
