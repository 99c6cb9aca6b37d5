/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Records what stalls the loop. Until a callback returns, the loop does nothing else, so each
 * callback must be short. A stall is a part of the work that took longer than BLX__STALL_NS. Stalls
 * are counted by the name that blx__env_does() gave to the work. Loop thread only.
 */
#ifndef BLX_SYS_STALLS_H
#define BLX_SYS_STALLS_H

#include "base/metric.h"
#include "sys/env.h"

#include <stdint.h>

#define BLX__STALL_NS   BLX__NS_PER_MS
#define BLX__STALLS_MAX 48

/* The name of all shorter parts between two waits of the loop, if they took that long together. */
#define BLX__STALL_SHORT_PARTS "many-short-parts"

struct blx__stall {
	const char *doing; /* a constant */
	uint64_t count;
	uint64_t longest_ns;
	int64_t longest_at_ms; /* wall time at the end of the longest stall */
	/* Upper bound for the processor time of a stall. In the rest of its time, the thread waited
	 * for a processor or for the system. */
	uint64_t cpu_ns;
};

struct blx__stalls {
	struct blx__stall list[BLX__STALLS_MAX]; /* in the order of their first occurrence */
	unsigned count;
	const char *doing; /* a constant; NULL: nothing, the loop waits */
	uint64_t since_ns;
	uint64_t (*cpu_ns)(void);    /* returns the processor time of the thread */
	uint64_t cpu_since_ns;       /* the same when the loop woke up, or after the last stall */
	uint64_t woke_ns;            /* when the loop woke up */
	uint64_t woke_cpu_ns;        /* the processor time then */
	uint64_t noted_ns;           /* how much of the time since then is in the list */
	struct blx__histogram turns; /* the times from waking up to waiting again */
};

void blx__stalls_metrics(const struct blx__stalls *stalls, struct blx__metrics *out);

#endif
