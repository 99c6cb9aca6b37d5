/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An operator who makes one call at a time (calls.h). It chooses the call by the replica of any
 * member, which may be old. The library's public function then runs on a thread in virtual time,
 * with a remote handle whose requests cross the simulated network (handles.h). So faults hit the
 * function's own reads, transactions and retries.
 */
#ifndef SIM_USER_H
#define SIM_USER_H

#include "calls.h"
#include "guest.h"

#include <pthread.h>

struct sim_user {
	struct sim_guest guest; /* first */

	/* Returns false if there is nothing to do now. */
	bool (*choose)(struct sim_user *user, struct sim_member *member, struct sim_call *call);
	/* Takes the result. Returns the time until the next turn. */
	uint64_t (*take)(struct sim_user *user, const struct sim_call *call, int code);
	uint64_t idle_ns; /* the same if there was nothing to do */

	struct blx__list link; /* of all */
	const char *name;      /* borrowed */
	unsigned number;
	struct sim_handles *handles; /* a reference */
	blx_client *client;          /* owned, in the memory of its host; may be NULL */
	struct sim_member *member;   /* that the handle tries first */
	bool reopens;                /* the handle, before the next call */
	bool is_stopping;

	struct sim_call call;
	pthread_t thread;
	bool has_thread;
	int code;
	struct sim_event returned; /* from the thread */
	struct sim_event reset;    /* of its connection */
	uint64_t count;            /* of its calls */
};

/* As sim_guest_init(); choose, take and idle_ns are set. */
void sim_user_init(
	struct sim_user *user, struct sim_guests *guests, const char *name, unsigned number);

/* Returns whether it waits for the end of a call. */
bool sim_user_is_busy(const struct sim_user *user);

/* Returns whether it would choose a call by that replica, or waits for the end of one. */
bool sim_user_has_work(struct sim_user *user, struct sim_member *member);

/* Returns whether any of them waits for the end of a call. */
bool sim_users_are_busy(const struct sim_guests *guests);

/* Each opens a new handle for its next call. */
void sim_users_reopen(struct sim_guests *guests);

/* Returns how many calls all have made. */
uint64_t sim_users_count(const struct sim_guests *guests);

/* Runs the world until all calls have ended, and all handles are closed. */
void sim_users_stop(struct sim_guests *guests);

/* Call after the hosts have ended. */
void sim_users_finish(struct sim_guests *guests);

#endif
