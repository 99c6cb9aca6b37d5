/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/offline/fold.h"

#include "cluster/offline/fold_impl.h"
#include "cluster/offline/say.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/machine/shard/ledger.h"

/* In the place of a group: none. */
#define NOBODY BLX__GROUPS_MAX

/* The images of the groups, and the backup after them. */
#define SOURCES (BLX__GROUPS_MAX + 1)

struct fold {
	struct blx__fold_report *report;    /* borrowed */
	struct blx__image *images[SOURCES]; /* owned; without prepared parts; NULL: none */
	struct blx__holdings holdings[BLX__GROUPS_MAX];
	struct blx__shard_map map;
	/* The groups that have an image. One that has ended a later move comes first. */
	uint8_t order[BLX__GROUPS_MAX];
	unsigned count;
	struct blx__image_builder *builder; /* owned */
};

bool blx__fold_is_needed(const struct blx__fold_input *input)
{
	bool is = blx__tree_count(blx__image_ledger(input->images[BLX__SYSTEM_GROUP])) > 0;
	unsigned i;

	for (i = 1; i < BLX__GROUPS_MAX; i++) {
		is = is || input->images[i] != NULL;
	}
	return is;
}

static int take_group(struct fold *fold, const struct blx__fold_input *input, unsigned group)
{
	unsigned at = fold->count++;

	blx__ledger_holdings(blx__image_ledger(input->images[group]), &fold->holdings[group]);
	for (; at > 0 && fold->holdings[fold->order[at - 1]].done < fold->holdings[group].done;
		at--) {
		fold->order[at] = fold->order[at - 1];
	}
	fold->order[at] = (uint8_t)group;
	return blx__fold_settle(input, group, fold->report, &fold->images[group]);
}

/* ---- what is missing ------------------------------------------------------------ */

static unsigned holder_of_slot(
	const struct fold *fold, const struct blx__prefix *prefix, unsigned slot)
{
	unsigned i;

	for (i = 0; i < fold->count; i++) {
		const struct blx__holdings *holdings = &fold->holdings[fold->order[i]];
		unsigned at = blx__holdings_find_prefix(holdings, prefix);

		if (at < holdings->count && blx__slots_have(&holdings->slices[at].slots, slot)) {
			return fold->order[i];
		}
	}
	return NOBODY;
}

static bool moves(
	const struct blx__slot_move *move, const struct blx__prefix *prefix, unsigned slot)
{
	return move->id != 0 && blx__prefix_equal(&move->slice.prefix, prefix) &&
	       blx__slots_have(&move->slice.slots, slot);
}

/* Returns a group that has, or may have, written to the slot after the holder. */
static unsigned later_holder(
	const struct fold *fold, const struct blx__map_shard *shard, unsigned slot, unsigned holder)
{
	const struct blx__holdings *holdings = &fold->holdings[holder];
	const struct blx__slot_move *frozen = &holdings->move;
	/* The map has the result of all moves before this one. */
	uint64_t next = fold->map.move.id != 0 ? fold->map.move.id : fold->map.version + 1;

	if (holder != shard->owners[slot] && holdings->done < next) {
		return shard->owners[slot];
	}
	if (moves(frozen, &shard->prefix, slot) &&
		(fold->images[frozen->to] == NULL ||
			fold->holdings[frozen->to].done >= frozen->id)) {
		return frozen->to;
	}
	return NOBODY;
}

/* Returns the group that should have a slot that none claims. */
static unsigned debtor_of(
	const struct fold *fold, const struct blx__map_shard *shard, unsigned slot)
{
	const struct blx__slot_move *move = &fold->map.move;

	return moves(move, &shard->prefix, slot) && fold->holdings[move->from].done >= move->id
		       ? move->to
		       : shard->owners[slot];
}

static void say_slots(const struct fold *fold, const struct blx__prefix *prefix,
	const unsigned counts[BLX__GROUPS_MAX + 1], const char *what)
{
	char path[BLX__PATH_TEXT_SIZE];
	unsigned i;

	(void)blx__path_format(prefix->key, prefix->len, path);
	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		if (counts[i] > 0) {
			blx__say(&fold->report->losses,
				"  %.600s: %u of %u slots %s: group %u %s\n", path, counts[i],
				prefix->slots, what, i,
				fold->images[i] == NULL
					? "is in no directory"
					: "does not have them in these directories");
		}
	}
}

static void check_shard(const struct fold *fold, const struct blx__map_shard *shard)
{
	unsigned lost[BLX__GROUPS_MAX + 1] = {0};
	unsigned old[BLX__GROUPS_MAX + 1] = {0};
	unsigned slot;

	for (slot = 0; slot < shard->prefix.slots; slot++) {
		unsigned holder = holder_of_slot(fold, &shard->prefix, slot);

		if (holder == NOBODY) {
			lost[debtor_of(fold, shard, slot)]++;
		} else {
			old[later_holder(fold, shard, slot, holder)]++;
		}
	}
	say_slots(fold, &shard->prefix, lost, "are lost");
	say_slots(fold, &shard->prefix, old, "are as they were before a move");
}

static void check_map(const struct fold *fold)
{
	unsigned i;

	for (i = 0; i < fold->map.count; i++) {
		check_shard(fold, &fold->map.shards[i]);
	}
	for (i = 0; i < fold->count; i++) {
		const struct blx__holdings *holdings = &fold->holdings[fold->order[i]];

		if (!blx__shard_map_has(&fold->map, fold->order[i]) ||
			holdings->done > fold->map.version ||
			holdings->move.id > fold->map.version) {
			blx__say(&fold->report->losses,
				"  group 0 lacks writes: group %u has followed a later map of "
				"shards\n",
				fold->order[i]);
			return;
		}
	}
}

/* ---- the keys ------------------------------------------------------------------- */

static unsigned holder_of_key(const struct fold *fold, const struct blx__item *item)
{
	unsigned i;

	for (i = 0; i < fold->count; i++) {
		unsigned group = fold->order[i];

		if (blx__holdings_custody(&fold->holdings[group], group, blx__item_key(item),
			    item->key_len) != BLX__CUSTODY_NONE) {
			return group;
		}
	}
	return NOBODY;
}

/* The revisions of a key never go back, whichever group holds it. */
static unsigned newest_source(const struct fold *fold, const struct blx__item *item)
{
	uint64_t revision = 0;
	unsigned source = 0;
	unsigned i;

	for (i = 0; i < SOURCES; i++) {
		const struct blx__item *copy =
			fold->images[i] != NULL ? blx__tree_get(blx__image_tree(fold->images[i]),
							  blx__item_key(item), item->key_len)
						: NULL;

		if (copy != NULL && copy->mod_revision > revision) {
			revision = copy->mod_revision;
			source = i;
		}
	}
	return source;
}

static int copy_source(struct fold *fold, unsigned source)
{
	struct blx__cursor cursor;
	struct blx__item *item =
		blx__cursor_seek(&cursor, blx__image_tree(fold->images[source]), NULL, 0);
	int rv = 0;

	for (; rv == 0 && item != NULL; item = blx__cursor_next(&cursor)) {
		unsigned holder = holder_of_key(fold, item);

		if (source == (holder != NOBODY ? holder : newest_source(fold, item))) {
			fold->report->rescued += holder == NOBODY;
			blx__item_ref(item);
			rv = blx__image_builder_take_item(fold->builder, item);
		}
	}
	INVARIANT(rv != BLX_ECORRUPT); /* each key has one source */
	return rv;
}

static struct blx__image_meta meta_of(const struct fold *fold)
{
	struct blx__image_meta meta = *blx__image_meta(fold->images[BLX__SYSTEM_GROUP]);
	unsigned i;

	for (i = 1; i < SOURCES; i++) {
		const struct blx__image_meta *other =
			fold->images[i] != NULL ? blx__image_meta(fold->images[i]) : &meta;

		meta.revision = other->revision > meta.revision ? other->revision : meta.revision;
		meta.time_ms = other->time_ms > meta.time_ms ? other->time_ms : meta.time_ms;
	}
	return meta;
}

static int copy_all(struct fold *fold, struct blx__image **ret_image)
{
	struct blx__image_meta meta = meta_of(fold);
	int rv = blx__image_builder_create(&meta, &fold->builder);
	unsigned i;

	for (i = 0; rv == 0 && i < SOURCES; i++) {
		rv = fold->images[i] != NULL ? copy_source(fold, i) : 0;
	}
	return rv != 0 ? rv : blx__image_builder_finish(fold->builder, ret_image);
}

int blx__fold(const struct blx__fold_input *input, struct blx__fold_report *report,
	struct blx__image **ret_image)
{
	BLX__CLEANUP_FREE struct fold *fold = blx__calloc(1, sizeof *fold);
	unsigned i;
	int rv = 0;

	PRE(input->images[BLX__SYSTEM_GROUP] != NULL);

	if (fold == NULL) {
		return BLX_ENOMEM;
	}
	fold->report = report;
	fold->images[SOURCES - 1] = input->backup != NULL ? blx__image_ref(input->backup) : NULL;
	blx__ledger_map(blx__image_ledger(input->images[BLX__SYSTEM_GROUP]), &fold->map);
	for (i = 0; rv == 0 && i < BLX__GROUPS_MAX; i++) {
		rv = input->images[i] != NULL ? take_group(fold, input, i) : 0;
	}
	if (rv == 0) {
		check_map(fold);
		blx__fold_check_decisions(input, report);
		rv = blx__buf_ok(&report->losses) ? copy_all(fold, ret_image) : BLX_ENOMEM;
	}
	blx__image_builder_destroy(fold->builder);
	for (i = 0; i < SOURCES; i++) {
		blx__image_unref(fold->images[i]);
	}
	return rv;
}
