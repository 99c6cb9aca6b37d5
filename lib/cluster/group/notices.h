/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides which commit notices, and which answers to them, need not be sent.
 *
 * A notice is an AppendEntries without entries that brings a follower the new commit index. With
 * its answer it would double the messages of an entry. Raft allows for lost messages, so leaving
 * out either is safe. Pure: the caller passes the time. All zero is the initial state.
 */
#ifndef BLX_GROUP_NOTICES_H
#define BLX_GROUP_NOTICES_H

#include <stdbool.h>
#include <stdint.h>

/* A notice waits this long for the next entry, which carries the commit index too. */
#define BLX__NOTICE_WAIT_MS 1

/* It waits only after this many commits in a row were followed by an entry within that time. So a
 * writer that waits for a follower's watch is rarely delayed. */
#define BLX__NOTICE_STREAK 16

struct blx__notices {
	/* As a leader. */
	bool is_open; /* no entry has followed the last commit */
	uint64_t opened_ns;
	unsigned streak;

	/* As a follower: its last answer that accepted a request. */
	uint64_t acked_term;
	uint64_t acked_index;
	uint64_t acked_ns;
};

/* A notice is due. Returns until when it may wait; 0: send it now. */
uint64_t blx__notices_due(struct blx__notices *notices, uint64_t now_ns);

/* The leader sends new entries. */
void blx__notices_on_entries(struct blx__notices *notices, uint64_t now_ns);

/* The next notices must not wait. Returns whether one may be waiting now. */
bool blx__notices_hurry(struct blx__notices *notices);

/* A follower is about to acknowledge the index. Returns false if it has sent the same answer less
 * than repeat_ns ago. */
bool blx__notices_ack(struct blx__notices *notices, uint64_t term, uint64_t index, uint64_t now_ns,
	uint64_t repeat_ns);

#endif
