/* SPDX-License-Identifier: Apache-2.0 */
/* Merges the pages of several groups into one page (shard/read/gather.h). Sends nothing. */
#ifndef BLX_SHARD_LIST_MERGE_H
#define BLX_SHARD_LIST_MERGE_H

#include "cluster/shard/read/fan.h"
#include "store/kv/path.h"
#include "store/request/list.h"

/* The entries of one group. */
struct blx__strand {
	struct blx__list_head head;   /* of its last page; count is what is left of it */
	struct blx__list_entry entry; /* the last one that was read from that page */
	bool has_entry;               /* it is not merged yet */
};

struct blx__list_merge {
	struct blx__fan fan;
	struct blx__strand *strands; /* owned; one for each part of the fan */
	uint8_t flags;               /* enum blx__list_flags */
	struct blx__key dir;

	/* The page that is being made. */
	uint32_t limit;          /* 0: none */
	struct blx__reader keys; /* with BLX__LIST_KEYS: those of the request that are left */
	struct blx__buf entries; /* owned */
	uint32_t count;
};

/* Reads the heads of the answers that are new. BLX_EPROTO. */
int blx__list_merge_take(struct blx__list_merge *merge);

/* Settles the claims of the first answers. Returns whether they cover the request. */
bool blx__list_merge_settle(struct blx__list_merge *merge);

/* Returns whether the merge needs the next page of the group. */
static inline bool blx__strand_is_dry(const struct blx__strand *strand)
{
	return !strand->has_entry && strand->head.count == 0 && strand->head.more;
}

enum blx__list_merge_state {
	BLX__LIST_MERGE_ENDED = 0, /* no entry is left */
	BLX__LIST_MERGE_FULL,      /* the page is complete, and more may follow */
	BLX__LIST_MERGE_DRY        /* a strand is */
};

/* Appends entries to the page. Returns the state, or BLX_EPROTO. */
int blx__list_merge_run(struct blx__list_merge *merge);

#endif
