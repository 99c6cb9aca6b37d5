/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A loop that does nothing by itself: posts, disk jobs and timers run when the test steps it, and
 * take no time. In sim/world/env.h they take a random time, so a test cannot stop between two.
 */
#ifndef BLX_TESTS_MANUAL_LOOP_H
#define BLX_TESTS_MANUAL_LOOP_H

#include "core/base/rng.h"
#include "core/os/env.h"

struct manual_loop {
	struct blx__env_ops ops; /* a test may replace any of them */
	uint64_t now_ns;
	struct blx__heap timers;
	struct blx__list posts;
	struct blx__list works;
	struct blx__rng rng;
};

/* The env has no files and no network. */
void manual_loop_init(struct manual_loop *loop, uint64_t seed, struct blx__env *ret_env);
void manual_loop_finish(struct manual_loop *loop);

/* Runs one post, or else one disk job and its callback. Returns false if there is neither. */
bool manual_loop_step(struct manual_loop *loop);

/* Runs the first timer, and advances the clock to it. Returns false if none is due by then. */
bool manual_loop_fire(struct manual_loop *loop, uint64_t until_ns);

#endif
