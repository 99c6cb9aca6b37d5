/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/region/capacity.h"

#include "store/machine/machine.h"
#include "store/machine/quota.h"
#include "store/machine/region/region.h"

#include <inttypes.h>

/* A follower may exceed its quotas by this part. Its source may be at the same quotas, and its own
 * keys come on top. */
#define QUOTA_SLACK_PART 8

/* The pieces of an image also have revisions and removals. They may take this many quotas. */
#define PIECES_FACTOR 4

/* The memory that an item takes besides its key and value. */
#define ITEM_OVERHEAD 100

#define MIB           ((uint64_t)1024 * 1024)

static bool exceeds(uint64_t used, uint64_t quota)
{
	return quota != 0 && used > quota + quota / QUOTA_SLACK_PART;
}

static uint64_t memory_of(const struct blx__tree *tree)
{
	return tree != NULL ? blx__tree_bytes(tree) + ITEM_OVERHEAD * blx__tree_count(tree) : 0;
}

/* A third is left for the history, the log's entries, and what changes during a snapshot. */
static int check_memory(uint64_t used, uint64_t memory_limit, blx_error *error)
{
	if (used <= memory_limit / 3 * 2) {
		return 0;
	}
	return blx__error_set(error, BLX_EQUOTA,
		"the data of the source exceed two thirds of this follower's memory of %" PRIu64
		" MiB; give its members more memory, or set another bound here with \"blixard "
		"config set quota.bytes LIMIT\"",
		memory_limit / MIB);
}

/* The pieces of an image are in the ledger, where they take memory even if they repeat a key. */
int blx__capacity_check(const struct blx__machine *machine, uint64_t proposed_bytes,
	uint64_t memory_limit, blx_error *error)
{
	struct blx__machine_inside inside = blx__machine_inside(machine);
	const struct blx__tree *staged = blx__machine_staged(machine);
	const struct blx__tree *tree = staged != NULL ? staged : inside.tree;
	struct blx__quota quota = blx__quota_of(inside.tree);
	bool has_bytes = exceeds(blx__tree_bytes(tree) + proposed_bytes, quota.bytes) ||
			 (staged != NULL && exceeds(blx__tree_bytes(inside.ledger) / PIECES_FACTOR,
						    quota.bytes));
	uint64_t used = memory_of(inside.tree) + memory_of(staged) + memory_of(inside.ledger);

	if (has_bytes || exceeds(blx__tree_count(tree), quota.keys)) {
		return blx__error_set(error, BLX_EQUOTA,
			"the data of the source exceed quota.%s of this follower; raise it here "
			"with \"blixard config set quota.%s LIMIT\"",
			has_bytes ? "bytes" : "keys", has_bytes ? "bytes" : "keys");
	}
	return quota.bytes == 0 ? check_memory(used + proposed_bytes, memory_limit, error) : 0;
}
