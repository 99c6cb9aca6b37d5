/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A replica's contact with its leader, or a leader's with its majority, and the currency that
 * follows from it. Loop thread only.
 *
 * A heartbeat does not say when it was sent. While heartbeats arrive steadily, each is about as
 * old as the pause before it. After a gap they may have waited in a socket or on a link, and their
 * leader may be gone. So the replica goes on aging from before the gap, until a round of reads.h
 * that began after the gap is confirmed and applied. A suspension of the host is such a gap,
 * although the monotonic clock does not show it.
 */
#ifndef BLX_GROUP_CONTACT_H
#define BLX_GROUP_CONTACT_H

#include "store/request/currency.h"

#include <stdatomic.h>
#include <stdint.h>

struct blx__group;

struct blx__contact {
	/* ANY THREAD: the last contact before the first gap that no round has closed, less
	 * absent_ns. 0: none. */
	_Atomic uint64_t broken_ns;
	uint64_t resumed_ns; /* the end of the last gap, or the opening of the replica */

	uint64_t ticked_ns;    /* or opened */
	uint64_t woke_ns;      /* only of the system group */
	uint64_t suspended_ns; /* for how long the host was suspended in all, by the last tick */
	uint64_t absent_ns;    /* the part of it that belongs to the open gap */
};

/* Returns the longest pause in the contact that is no gap. */
uint64_t blx__contact_pause_max_ns(const struct blx__group *group);

/* No message is older than the replica, so its opening counts as the first contact. */
void blx__contact_init(struct blx__group *group);

/* Notes a message of the leader, or that this leader has heard a majority. */
void blx__contact_note(struct blx__group *group, uint64_t now_ns);

/* The replica holds all writes that were acknowledged before that time. */
void blx__contact_confirm(struct blx__group *group, uint64_t current_ns);

void blx__contact_tick(struct blx__group *group);

/* Returns the end of the member's last pause or suspension; 0: it had none. */
uint64_t blx__contact_woke_ns(const struct blx__group *system);

struct blx__currency blx__group_currency(struct blx__group *group);

#endif
