/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sends the frames of a group, but none before its term and vote are durable (Raft, figure 2).
 *
 * Only this group's frames wait. A member whose disk hangs during an election therefore still
 * answers calls, forwards writes and reports its disk, and its other groups go on.
 */
#include "cluster/group/impl.h"
#include "cluster/group/io/io_impl.h"
#include "core/base/assert.h"
#include "core/base/mem.h"

#include <string.h>

/* Further frames are lost, as in any network. They pile up only while the disk hangs. */
#define HELD_MAX 256

struct held {
	struct blx__list link;
	uint64_t to;
	struct blx__frame frame;
	uint8_t payload[];
};

static int held_add(struct blx__io *io, uint64_t to, const struct blx__frame *frame)
{
	struct held *held;

	if (!blx__peers_connected(io->group->info.peers, to)) {
		return BLX_ECONNECT;
	}
	/* Only a sole voter leads before its vote is durable. Its learners get the entries later.
	 */
	if (io->held_count == HELD_MAX || frame->shared != NULL) {
		return BLX_EBUSY;
	}
	held = blx__malloc(sizeof *held + frame->len);
	if (held == NULL) {
		return BLX_ENOMEM;
	}
	held->to = to;
	held->frame = *frame;
	held->frame.payload = memcpy(held->payload, frame->payload, frame->len);
	blx__list_push_back(&io->held, &held->link);
	io->held_count++;
	return 0;
}

int blx__io_send_frame(struct blx__io *io, uint64_t to, const struct blx__frame *frame)
{
	if (io->hard_states > 0) {
		return held_add(io, to, frame);
	}
	return blx__peers_send_frame(io->group->info.peers, to, frame);
}

void blx__io_held_release(struct blx__io *io, bool is_durable)
{
	struct blx__list *link;

	PRE(!is_durable || io->hard_states == 0);

	while ((link = blx__list_pop_front(&io->held)) != NULL) {
		struct held *held = blx__container_of(link, struct held, link);

		if (is_durable) {
			(void)blx__peers_send_frame(io->group->info.peers, held->to, &held->frame);
		}
		blx__free(held);
	}
	io->held_count = 0;
}
