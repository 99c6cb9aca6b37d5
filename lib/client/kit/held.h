/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Internals of a held lease, which is also the core of a lock. held.c has the public calls.
 * held_renew.c is the sequence that grants the lease, acquires its lock and renews it.
 * held_state.c has what the loop and the program's threads share, and tells the program of changes.
 */
#ifndef BLX_KIT_HELD_H
#define BLX_KIT_HELD_H

#include "client/handle/alarm.h"
#include "client/handle/sequence.h"
#include "client/kit/lock_wait.h"

#include <blixard/lease.h>

/* Its last reference frees it with blx__free(), so it comes first in a larger allocation. */
struct blx_lease {
	struct blx__sequence sequence;
	blx_lease_opts opts;                /* with the defaults, and a copy of the holder */
	const struct blx__lock_spec *claim; /* borrowed; the lock. NULL: only a lease */
	uint64_t deadline_ns;               /* for the grant and the lock */
	char holder[BLX_LEASE_HOLDER_LEN_MAX + 1];
	_Atomic uint64_t id;
	_Atomic uint64_t fence;

	/* Loop thread. */
	uint64_t sent_ns;      /* of the grant or renewal in flight */
	uint64_t confirmed_ns; /* sent_ns of the last one that has succeeded */
	uint64_t won_fence;    /* the attempt has put the value of its lock; 0: not yet */
	bool has_waited;       /* some attempt has begun to wait for the lock */
	bool is_granted;       /* the attempt has a lease, and has not ended */
	bool is_acquired;      /* and its lock, if it needs one */
	blx_op *child;         /* waits for the lock, or watches it; has a reference to the lease */
	blx_error child_error; /* why the child has ended the attempt; code 0: it has not */

	pthread_mutex_t lock; /* for the fields below */
	uint64_t until_ns;    /* the lease certainly exists until then; 0: nothing to revoke */
	unsigned moves;       /* of the client, when the lease was granted */
	bool is_held;
	bool was_lost;
	bool has_ended; /* the sequence, so nothing renews the lease */
	bool is_freed;
	int fd; /* owned; -1: never requested */

	bool is_calling;         /* on_change runs */
	pthread_t caller;        /* on this thread */
	pthread_cond_t returned; /* on_change has */

	struct blx__alarm alarm; /* added if there is on_lost or a descriptor */
	uint64_t overdue_ns;     /* the until_ns that the alarm has found in the past */
	bool has_told_loss;
	bool has_on_lost_returned;
	bool has_thread; /* for on_lost; it must be joined. Belongs to the alarm until that is
			    removed */
	pthread_t thread;
};

/* ---- held.c ---- */

/* Checks the options of a lease or a lock, and fills in the defaults. */
int blx__lease_opts_take(blx_lease_opts *opts, const blx_lease_opts *user_opts, blx_client *client,
	bool is_lock, blx_error *error);

/* lease is zeroed memory of blx__calloc(). claim may be NULL. */
void blx__lease_init(blx_lease *lease, blx_client *client, const blx_lease_opts *opts,
	const struct blx__lock_spec *claim);

/* Starts the lease, and unless it has on_change, waits until it is held. An error frees it. */
int blx__lease_start(blx_lease *lease, blx_error *error);

/* ---- held_renew.c ---- */

extern const struct blx__sequence_ops blx__lease_sequence_ops;

/* ---- held_state.c; ANY THREAD, without the lock ---- */

void blx__lease_state_init(blx_lease *lease);
void blx__lease_state_finish(blx_lease *lease);

/* Returns how long the lease certainly exists, also if it is not held. */
uint32_t blx__lease_alive_ms(blx_lease *lease);

void blx__lease_set_granted(blx_lease *lease, uint64_t id, uint64_t until_ns);
void blx__lease_set_renewed(blx_lease *lease, uint64_t until_ns);
void blx__lease_set_held(blx_lease *lease);

/* Makes the descriptor readable, and has on_lost called. Returns false if it was not held. */
bool blx__lease_set_lost(blx_lease *lease);

/* Returns whether the program has freed the lease. */
bool blx__lease_set_ended(blx_lease *lease);

/* Returns how long a revocation is still of use, to the first caller only. */
uint32_t blx__lease_take_revocation(blx_lease *lease, uint64_t *ret_id);

/* Loop thread. Calls on_change, if there is one and the lease is not freed. */
void blx__lease_tell(blx_lease *lease, const blx_error *error);

/* Makes sure that a loss is noticed even if the loop does not run. BLX_ENOMEM, BLX_EBUSY. */
int blx__lease_monitor(blx_lease *lease);

/* Cancels the sequence, and waits for the callbacks that run on other threads. None begins
 * afterwards. Returns the result of blx__lease_take_revocation(). */
uint32_t blx__lease_set_freed(blx_lease *lease, uint64_t *ret_id);

#endif
