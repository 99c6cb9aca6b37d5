/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Looks for a better member than the handle's own, over a second connection. Loop thread only.
 *
 * Any member is a candidate while the handle's member fails its probes (remote_probe.h), and
 * otherwise only a nearer one (near.h). The handle moves only to a candidate that passes probes. So
 * it stays where it is during an election, without a quorum, or if its own host is too busy.
 *
 * A move is a lost connection, after which requests and watches continue as after any other.
 */
#ifndef BLX_CLIENT_REMOTE_SEARCH_H
#define BLX_CLIENT_REMOTE_SEARCH_H

#include "core/rpc/conn.h"

struct remote;

struct blx__remote_search {
	struct blx__conn *conn; /* to the candidate; NULL: none */
	uint64_t candidate;     /* the hash of its address, or of the last one; 0: none */
	uint64_t asked_ns;      /* of the probe in flight; 0: none */
	unsigned passed;        /* probes in a row */
	uint64_t passed_ns;     /* the first of these */
	bool was_reached;       /* the candidate has said hello */
	unsigned tried;         /* candidates that have failed in this search */
	unsigned absent;        /* the last ones of these that were not reached */
	unsigned misses;        /* those that were reached, and rounds without one */
	bool is_urgent;         /* the search began because the handle's member has failed */
	uint64_t next_ns;       /* no candidate is dialed earlier */

	unsigned probation;   /* further probes that a nearer member must pass */
	uint64_t returned_ns; /* the last move to a nearer member; 0: it has left that one since */
};

/* Call at each tick of the probes. Returns whether it needs another. */
bool blx__remote_search_tick(struct remote *remote);

/* The handle's member has failed a probe. May drop the handle's connection. */
void blx__remote_search_on_failure(struct remote *remote);

/* The handle leaves a member that does not serve it. That delays the return to a nearer member. */
void blx__remote_search_on_leave(struct remote *remote);

/* Makes another address the current one: that of a candidate that has passed, or else the next. */
void blx__remote_search_choose(struct remote *remote);

/* Ends the search. conn becomes NULL later. */
void blx__remote_search_stop(struct remote *remote);

#endif
