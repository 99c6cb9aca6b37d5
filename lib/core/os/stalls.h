/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Records what stalls the loop. Until a callback returns, the loop does nothing else, so each
 * callback must be short. A stall is a part of the work that took longer than BLX__STALL_NS. Stalls
 * are counted by the name that blx__env_does() gave to the work. Loop thread only.
 */
#ifndef BLX_SYS_STALLS_H
#define BLX_SYS_STALLS_H

#include "core/base/metric.h"
#include "core/os/env.h"

#include <stdint.h>

#define BLX__STALL_NS   BLX__NS_PER_MS
#define BLX__STALLS_MAX 48

/* The name of all shorter parts between two waits of the loop, if they took that long together. */
#define BLX__STALL_SHORT_PARTS "many-short-parts"
#define BLX__STALL_TURN        "whole-turn"

/* What the thread has used is read again after this much work. Reading takes system calls, so most
 * short turns do without. What a stall has used is therefore too high by at most this time. */
#define BLX__STALL_READ_NS (BLX__STALL_NS / 5)

struct blx__thread_use {
	uint64_t cpu_ns; /* with the kernel's time for the thread, such as for its page faults */
	uint64_t faults;
};

struct blx__stall {
	const char *doing; /* a constant */
	uint64_t count;
	uint64_t busy_count; /* those with BLX__STALL_NS of processor time */
	uint64_t longest_ns;
	int64_t longest_at_ms; /* wall time at the end of the longest stall */
	/* Of the stall with the most processor time. In the rest of its time, the thread waited for
	 * a processor or for the system. */
	struct blx__thread_use most;
};

struct blx__stalls {
	struct blx__stall list[BLX__STALLS_MAX]; /* in the order of their first occurrence */
	unsigned count;
	struct blx__stall whole; /* the long turns, each with all its parts */
	const char *doing;       /* a constant; NULL: nothing, the loop waits */
	uint64_t since_ns;
	struct blx__thread_use (*use)(void); /* returns what the thread has used so far */
	struct blx__thread_use used;         /* its last result */
	uint64_t unread_ns;                  /* work since then */
	uint64_t woke_ns;                    /* when the loop woke up */
	struct blx__thread_use woke_used;    /* used, at that time */
	uint64_t noted_ns;                   /* how much of the time since then is in the list */
	struct blx__thread_use rest;         /* what the other parts have used, as far as read */
	struct blx__histogram turns;         /* the times from waking up to waiting again */
};

/* Call before the loop runs, if its thread may have done other work since it last did. */
void blx__stalls_resume(struct blx__stalls *stalls);

void blx__stalls_metrics(const struct blx__stalls *stalls, struct blx__metrics *out);

#endif
