/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A world in real time. A thread runs each event when the monotonic clock reaches it. If the thread
 * is late, it runs the events in their order all the same, so a busy host causes no election.
 */
#ifndef BLX_TESTING_PACER_H
#define BLX_TESTING_PACER_H

#include "core/base/error.h"
#include "sim/world/env.h"

#include <pthread.h>
#include <stdbool.h>

struct blx__pacer {
	struct sim_env *host; /* borrowed; of the handles */
	/* The env of host for handles. Other threads may post to it and read its clock. */
	struct blx__env env;
	struct blx__env_ops ops;
	uint64_t offset_ns; /* the monotonic clock minus the time of the world */
	pthread_t thread;

	pthread_mutex_t world_lock;

	pthread_mutex_t lock; /* for the fields below; taken after world_lock */
	pthread_cond_t nudged;
	struct blx__list posts;
	bool is_nudged;
	bool is_ending;
};

/* Starts the thread. BLX_EBUSY: the system has none. */
int blx__pacer_start(struct blx__pacer *pacer, struct sim_env *host, blx_error *error);
void blx__pacer_stop(struct blx__pacer *pacer);

/* Gives the world to the calling thread. All due events and all posts have run by then. */
void blx__pacer_enter(struct blx__pacer *pacer);
void blx__pacer_leave(struct blx__pacer *pacer);

/* Returns the real time in milliseconds since the epoch. */
int64_t blx__pacer_wall_ms(void);

#endif
