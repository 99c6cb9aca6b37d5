/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A simulator for the logic of a program. Actors use a cluster through ordinary handles, while
 * members crash, links break and the actors themselves are paused. Time is virtual, and a seed
 * decides everything. docs/embed/testing.md has an example. These functions are in libblixard-sim,
 * and the rules of testcluster.h for virtual time apply.
 *
 * A run creates a cluster, calls setup, and calls act again and again for each actor while the
 * faults occur. Then all faults end, the actors finish, and check is called.
 *
 * Each actor has a thread, but only one thread runs at a time, until it waits in a call of this
 * library. Actors thus share memory without locks, and must not wait for each other in another way.
 * For a run to repeat, they must take time and random numbers only from here, and setup must reset
 * all that they remember.
 */
#ifndef BLIXARD_SIM_H
#define BLIXARD_SIM_H

#include <blixard/client.h>
#include <blixard/error.h>
#include <blixard/workload.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define BLX_SIM_ACTORS_MAX 8

/* For one thread at a time. Different simulators can run on different threads. */
typedef struct blx_sim blx_sim;

/* Half of the faults of members hit the leader. */
enum blx_sim_faults {
	BLX_SIM_KILL = 1,         /* a member is killed, and restarted later */
	BLX_SIM_POWER = 2,        /* its host loses power, and what was not synced */
	BLX_SIM_CUT = 4,          /* it is cut off from the other members */
	BLX_SIM_PAUSE = 8,        /* it is frozen */
	BLX_SIM_DISK = 16,        /* its disk fails a write, is full, or stalls */
	BLX_SIM_ACTOR_PAUSE = 32, /* an actor is frozen, with its handle and its leases */
	BLX_SIM_ACTOR_CUT = 64    /* an actor is cut off from all members */
};

/* client is a handle of all members. It is borrowed until the run ends. */
typedef void (*blx_sim_fn)(blx_sim *sim, blx_client *client, void *data);

/* The same for an actor, which has its own handle. Actors are numbered from 1. */
typedef void (*blx_sim_act_fn)(blx_sim *sim, uint32_t actor, blx_client *client, void *data);

typedef struct blx_sim_opts {
	size_t size;
	uint32_t members;     /* default 3; at most BLX_TESTCLUSTER_MEMBERS_MAX */
	uint32_t actors;      /* default 2; at most BLX_SIM_ACTORS_MAX */
	uint32_t faults;      /* enum blx_sim_faults; default: all */
	uint32_t duration_ms; /* of the faults of a run; default 10000 */
	/* The longest fault; default 2000. Make it longer than the leases and timeouts that the
	 * actors rely on. */
	uint32_t fault_ms;
	blx_sim_fn setup; /* may be NULL */
	/* Does one piece of work. Up to 20 ms pass between two calls. A run fails if an actor has
	 * not returned a minute after the faults; its calls then fail with BLX_ECANCELED. */
	blx_sim_act_fn act;
	/* Is called after each setup, also in a run that has failed, so it can free things. May be
	 * NULL. */
	blx_sim_fn check;
	void *data;
} blx_sim_opts;

#define BLX_SIM_OPTS_INIT                                                                          \
	{                                                                                          \
		sizeof(blx_sim_opts), 0, 0, 0, 0, 0, NULL, NULL, NULL, NULL                        \
	}
BLX_API void blx_sim_opts_init(blx_sim_opts *opts);

/* Creates a simulator. opts is copied; its data must stay valid. Free the simulator with
 * blx_sim_free(). BLX_EINVAL: act is NULL, or an option is out of range. BLX_ENOMEM. */
BLX_API int blx_sim_create(const blx_sim_opts *opts, blx_sim **ret_sim, blx_error *error);

/* Frees the simulator and the texts of its result. Does nothing during a run. NULL is allowed. */
BLX_API void blx_sim_free(blx_sim *sim);

/*
 * Runs count seeds, from first_seed on. Returns 0 if all runs pass.
 *
 * BLX_EFAILED: a run has failed, and the message names its seed. The simulator has then left out as
 * many of its faults as it could, and has replayed the smaller run; see blx_sim_result_get().
 * BLX_EINVAL: count is 0, or this thread is in a run or has a test cluster in virtual time.
 * BLX_EBUSY: no thread can be started. BLX_ENOMEM.
 */
BLX_API int blx_sim_search(blx_sim *sim, uint64_t first_seed, uint32_t count, blx_error *error);

/* Runs one seed, with a trace. Bit i of skipped leaves out fault i. The options, the program and
 * the version of this library must be those of the search. Returns as blx_sim_search() does. */
BLX_API int blx_sim_replay(blx_sim *sim, uint64_t seed, uint64_t skipped, blx_error *error);

/* The last run. The texts are borrowed until the next search or replay. */
typedef struct blx_sim_result {
	size_t size;
	uint64_t seed;
	uint64_t skipped;    /* for blx_sim_replay() */
	uint64_t hash;       /* of all its events and notes; equal runs have equal hashes */
	uint32_t faults;     /* that occurred in it */
	uint32_t runs;       /* of the search, with those that shrank the failure */
	const char *failure; /* NULL: it has passed */
	/* A line for each fault, leader and note, up to the failure. NULL after a search in which
	 * all runs have passed. */
	const char *trace;
} blx_sim_result;

#define BLX_SIM_RESULT_INIT                                                                        \
	{                                                                                          \
		sizeof(blx_sim_result), 0, 0, 0, 0, 0, NULL, NULL                                  \
	}
BLX_API void blx_sim_result_init(blx_sim_result *result);

/* Describes the last run. During a run, only seed and skipped are set. BLX_EINVAL: an argument is
 * NULL, or the size of the result is wrong. */
BLX_API int blx_sim_result_get(const blx_sim *sim, blx_sim_result *ret_result, blx_error *error);

/* Gives a member a driver for this run, like blx_testcluster_add_driver(). Call it in setup. The
 * driver's callbacks may use the functions below, and fire for the last time after check. */
BLX_API int blx_sim_add_driver(
	blx_sim *sim, uint32_t member, const blx_driver_opts *opts, blx_error *error);

/* ---- in a run -------------------------------------------------------------------------- */

/* These are for setup, act and check, and for the callbacks of their handles and leases. Elsewhere
 * they do nothing, and return 0. */

/* Fails the run, and returns. text is copied. Only the first failure counts. */
BLX_API void blx_sim_fail(blx_sim *sim, const char *text);

/* Adds a line to the trace, with the time and the actor. text is copied. */
BLX_API void blx_sim_note(blx_sim *sim, const char *text);

/* Waits for ms milliseconds of virtual time, or longer in a pause. Stands for work that takes time.
 * Does not wait in a callback of a handle. */
BLX_API void blx_sim_sleep(blx_sim *sim, uint32_t ms);

/* Returns the virtual time in milliseconds, as in the trace. */
BLX_API uint64_t blx_sim_now_ms(blx_sim *sim);

/* Returns a random number below bound, from the seed. bound 0: any number. */
BLX_API uint64_t blx_sim_random(blx_sim *sim, uint64_t bound);

/* Returns 1 until the faults have ended or the run has failed. An actor with a loop of its own must
 * return after that. */
BLX_API int blx_sim_continues(blx_sim *sim);

#ifdef __cplusplus
}
#endif

#endif
