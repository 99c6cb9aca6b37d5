/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides which entries of an AppendEntries go to a far follower now.
 *
 * libraft has no flow control. While it probes a follower, it sends all that the follower lacks at
 * each heartbeat. On a long link the first answer takes many heartbeats, so copies fill the
 * connection's queue. They cost the leader's time, delay all other messages, and a follower that
 * is far behind never catches up. So entries that are under way are not sent again, and the others
 * wait in the log until the queue has room.
 *
 * Entries that are only on disk (raft/shed.h) wait in the same way, until they have been read.
 * So do those for a follower whose disk is backlogged (io/disk_monitor.h).
 *
 * Each piece is an AppendEntries that the leader could have sent anyway, so safety does not depend
 * on this state. If the follower has not got what counts as under way, it refuses the next message,
 * and all is sent again. No input or output.
 */
#ifndef BLX_GROUP_FLOW_H
#define BLX_GROUP_FLOW_H

#include "cluster/raft/libraft.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Entries wait while this much is queued. What is on the link is in the socket, not in the queue.
 */
#define BLX__FLOW_QUEUE_MAX ((size_t)2 * 1024 * 1024)

/* A follower hears its leader only when a piece is complete, so pieces are short. */
#define BLX__FLOW_PIECE_BYTES ((size_t)128 * 1024)

/* Of one follower. All zero: nothing is under way. */
struct blx__flow {
	raft_term term;
	raft_index sent;      /* the last entry that was queued in this term */
	raft_index began;     /* the entry before the first one since the last reset */
	uint64_t refused_ns;  /* when a refusal caused that reset; 0: none did, or it is overcome */
	bool is_held;         /* further entries wait for room in the queue */
	uint64_t answered_ns; /* when raft last got an answer while they waited */
	/* The entries that wait for the disk, and the commit index that raft sent with them. */
	raft_index wanted; /* 0: none */
	raft_index wanted_last;
	raft_index wanted_commit;
	uint64_t beat_ns; /* when a heartbeat was last sent in their place */
};

/* Returns how many entries at the start of the message are under way. */
unsigned blx__flow_begin(struct blx__flow *flow, const struct raft_append_entries *args);

/* Returns whether another piece may be queued. Groups share the queue, so a group with nothing
 * under way gets one piece in any case. match: what the follower has acknowledged. */
bool blx__flow_admits(struct blx__flow *flow, size_t queued, raft_index match);

/* Returns whether any entry of the message is shed. */
bool blx__flow_has_shed(const struct raft_append_entries *args);

/* Notes that the entry first of the message, and the shed ones behind it, wait for the disk. */
void blx__flow_want(struct blx__flow *flow, const struct raft_append_entries *args, unsigned first);

/* Returns how many entries from first on make the next piece: at least one, and no shed one after
 * that. */
unsigned blx__flow_fit(const struct raft_append_entries *args, unsigned first);

/* Notes an answer. After a gap the follower refuses all messages that were under way, but only the
 * first refusal starts the sending again. The others are ignored for at most patience_ns. */
void blx__flow_answer(struct blx__flow *flow, const struct raft_append_entries_result *result,
	uint64_t now_ns, uint64_t patience_ns);

/* Call when nothing can be under way any more. */
void blx__flow_reset(struct blx__flow *flow);

#endif
