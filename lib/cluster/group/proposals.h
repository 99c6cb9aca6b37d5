/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Writes on their way through raft, on the leader. Writes that arrive while an entry is under
 * way are packed into the next one (group commit). They share one entry, one append and one
 * message to each follower.
 *
 * A write is answered from apply, by the token in its entry. libraft's callbacks only serve
 * to learn that leadership was lost.
 */
#ifndef BLX_GROUP_PROPOSALS_H
#define BLX_GROUP_PROPOSALS_H

#include "core/base/list.h"
#include "store/machine/machine.h"
#include "store/request/request.h"

#include <stdbool.h>
#include <stdint.h>

/* Maximum number of commands in an entry. */
#define BLX__BATCH_COMMANDS_MAX 128

/*
 * Limits of the group commit: how many entries may be under way when the next one is
 * proposed.
 *
 * A full entry is proposed while fewer than BLX__BATCHES_MAX are under way, which is enough
 * to hide the disk behind the network. An entry that is not full is proposed only while fewer
 * than BLX__BATCHES_PART_MAX are under way; otherwise it waits for more writes.
 *
 * With BLX__BATCHES_PART_MAX 1, callers that write again as soon as they are answered fall
 * into step. The first one gets an entry for itself and the others wait for it, so every
 * other round trip carries a single write. With 2, the others go into the second entry while
 * the first is under way. A higher value would only make entries smaller.
 *
 * That second entry waits until it has half of the writers, or half a full entry, or until the
 * first is applied. Otherwise the first writer to return takes it alone, and the others need a
 * third entry. Two even halves take turns without waiting for each other.
 */
#define BLX__BATCHES_MAX      8
#define BLX__BATCHES_PART_MAX 2

/* With each entry, the estimate of the writers falls by this part, unless as many are seen. */
#define BLX__WRITERS_DECAY 16

/*
 * Limit for the time to apply all entries under way, in nanoseconds, as estimated by
 * kv/effort.h. libraft applies all entries that were committed together in one turn of the
 * loop, on every member. A leader that does not answer for an election timeout is deposed.
 * Entries of small writes stay far below the limit. A command that exceeds it gets an entry
 * of its own.
 */
#define BLX__BATCHES_NS_MAX 3000000

/*
 * Limit for the part of that time that exceeds plain puts of as many bytes, if a majority is near.
 * An entry takes half of it, so that two are under way. Plain puts keep the higher limit, because
 * fewer of them for each sync would lower the throughput.
 */
#define BLX__BATCHES_EXTRA_NS_MAX 800000

/*
 * The limits if a majority is far (distance.h). With those above, a write would wait most of a
 * round trip for its turn, and a round trip would carry 1024 writes at most.
 *
 * The first BLX__FAR_BATCHES_FREE entries are proposed at once. After each further
 * BLX__FAR_BATCHES_STEP, an entry must have one more write. So entries grow with the load, and are
 * spread over the round trip.
 *
 * After a lost packet, all entries under way commit together. The time to apply them is therefore
 * at most a part of the round trip, and a small part of the election timeout.
 */
#define BLX__FAR_BATCHES_MAX   512
#define BLX__FAR_BATCHES_FREE  64
#define BLX__FAR_BATCHES_STEP  4
#define BLX__FAR_BYTES_MAX     ((size_t)16 * 1024 * 1024)
#define BLX__FAR_TRIP_PART     4
#define BLX__FAR_ELECTION_PART 20

/* Maximum bytes of commands in an entry. A larger command gets an entry of its own. */
#define BLX__BATCH_BYTES_MAX (512 * 1024)

/* Maximum number of queued writes. Further writes fail with BLX_EBUSY. */
#define BLX__PROPOSALS_QUEUE_MAX 65536

struct blx__proposals {
	struct blx__group *group; /* borrowed */
	struct blx__holder holder;
	struct blx__list queued; /* requests */
	size_t queued_count;
	size_t queued_bytes;      /* bytes of their commands */
	struct blx__list batches; /* in the order of their entries */
	unsigned batches_count;
	size_t batches_bytes;  /* of their commands */
	size_t batches_writes; /* number of their commands */
	size_t writers;        /* the most writes that were lately queued or under way at once */
	uint64_t trip_ns;      /* to a majority; 0: it is near */
	/* applying the next entry too would take too long; wait for those under way */
	bool waits;
	bool has_space; /* the disks had space for a write that came since the last pump */
	uint64_t token; /* token of the last batch */
};

void blx__proposals_init(struct blx__proposals *proposals, struct blx__group *group);
void blx__proposals_finish(struct blx__proposals *proposals);

/* Proposes entries from the queued writes, as far as the limits allow. */
void blx__proposals_pump(struct blx__proposals *proposals);

/* Called from apply with the reply to the command at `position` of the entry. */
void blx__proposals_on_reply(struct blx__proposals *proposals, uint64_t token, unsigned position,
	const struct blx__reply *reply);

/* Fails all writes, queued and proposed. */
void blx__proposals_fail(struct blx__proposals *proposals, int code, const char *text);

/* Leadership is lost: queued and proposed writes wait for the new leader. */
void blx__proposals_on_lost(struct blx__proposals *proposals);

#endif
