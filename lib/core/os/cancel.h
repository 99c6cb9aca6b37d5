/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Waits that a cancel ends. A thread that runs a function of blx_async() has a struct
 * blx__cancel, which this file finds by itself. Each wait of the library on such a thread is
 * announced here, so that blx_op_cancel() can end it. So has a call with a stop descriptor. On
 * other threads nothing is canceled, and blx__pause() only waits.
 */
#ifndef BLX_CLIENT_CANCEL_H
#define BLX_CLIENT_CANCEL_H

#include "core/base/error.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

/* A wait of one thread. Its memory must be valid until blx__wait_end(). */
struct blx__wait {
	/* Ends the wait, also if it has not begun yet. May be called more than once. Must not
	 * use the functions below. ANY THREAD. */
	void (*wake)(struct blx__wait *wait);
};

enum blx__cancel_state {
	BLX__CANCEL_NONE = 0,
	BLX__CANCEL_ONCE,  /* ends the present wait, or the next one */
	BLX__CANCEL_ALWAYS /* ends all waits: the client is being closed */
};

struct blx__cancel {
	unsigned forks; /* as in struct blx_client */
	pthread_mutex_t lock;
	pthread_cond_t changed;       /* uses the monotonic clock */
	enum blx__cancel_state state; /* under lock, like the next three */
	unsigned held;
	struct blx__wait *wait;  /* borrowed; NULL: the thread does not wait */
	const atomic_bool *stop; /* borrowed; all waits end while it is true. May be NULL */
};

void blx__cancel_init(struct blx__cancel *cancel);
void blx__cancel_finish(struct blx__cancel *cancel);

/* Lets cancels end the waits of this thread, until it is called with NULL. */
void blx__cancel_use(struct blx__cancel *cancel);

/* Returns what the calling thread uses. NULL: nothing. */
struct blx__cancel *blx__cancel_current(void);

/* Replaces the stop flag of the calling thread, and returns the previous one. The thread that sets
 * the flag then requests BLX__CANCEL_NONE, which wakes the thread. */
const atomic_bool *blx__cancel_swap_stop(const atomic_bool *stop);

/* ANY THREAD. */
void blx__cancel_request(struct blx__cancel *cancel, enum blx__cancel_state state);

/* ---- for waits of the calling thread ---- */

/* Announces a wait. Call without the locks that wake() takes. */
void blx__wait_begin(struct blx__wait *wait);
void blx__wait_end(struct blx__wait *wait);

/* Returns whether the call that this thread is in is canceled, and uses up the cancel. The
 * caller must then return BLX_ECANCELED. */
bool blx__cancel_take(void);

/* Returns the same without using it up. */
bool blx__cancel_is_due(void);

/* For a caller that goes on after an error. If code is BLX_ECANCELED, the cancel ends the next wait
 * as well, and so is not lost. Returns code. */
int blx__cancel_keep(int code);

/* Waits for a while. BLX_ECANCELED: the call was canceled. */
int blx__pause(uint32_t ms, blx_error *error);

/* Holds cancels back until blx__cancel_release(), for cleanup that must be complete. Calls can
 * be nested. */
void blx__cancel_hold(void);
void blx__cancel_release(void);

#endif
