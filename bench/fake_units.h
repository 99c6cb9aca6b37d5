/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A fake service manager, with a gate and a guard. Every unit is installed, and starts and stops in
 * one iteration of the loop. The journal gets these lines, with times of CLOCK_MONOTONIC in ns:
 *
 *	start TIME UNIT
 *	stop TIME UNIT
 *	lease TIME	when the host lease now expires
 */
#ifndef BLX_BENCH_FAKE_UNITS_H
#define BLX_BENCH_FAKE_UNITS_H

#include "core/base/table.h"
#include "core/os/env.h"
#include "systemd/units/unit.h"

#include <stdio.h>

struct fake_units {
	struct blx__units units; /* first */
	struct blx__env *env;    /* borrowed */
	FILE *journal;           /* borrowed */
	struct blx__table by_name;
	struct blx__list running; /* units */
	struct blx__list changed; /* watches that await a status */
	struct blx__list calls;
	uint64_t holds; /* number of the last hold */
	uint64_t until_ns;
	struct blx__post post;
	struct blx__timer guard;
};

/* The table cannot be closed, so its process must be killed. */
void fake_units_init(struct fake_units *fake, struct blx__env *env, FILE *journal);

#endif
