/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/shard/merge.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/machine/image_impl.h"
#include "store/machine/keeps_impl.h"
#include "store/machine/shard/ledger.h"

#include <string.h>

/* The image of one group. */
struct source {
	unsigned group;
	const struct blx__image *image; /* borrowed */
	struct blx__holdings holdings;
	struct blx__cursor cursor;
	struct blx__item *item; /* at the cursor */
};

struct merge {
	const struct blx__merge_opts *opts;
	blx_error *error;
	struct source *by_group[BLX__GROUPS_MAX]; /* NULL: no image */
	unsigned count;
	struct source *sources; /* owned */

	struct blx__image *image; /* owned; the result */
	struct blx__keeps keeps;  /* of its tree */
};

static int no_cut(const struct merge *merge, unsigned group, const char *what)
{
	return blx__error_set(merge->error, BLX_EPROTO,
		"the images of the groups disagree: group %u %s", group, what);
}

static bool holds(const struct source *source, const uint8_t *key, size_t len)
{
	return blx__holdings_custody(&source->holdings, source->group, key, len) !=
	       BLX__CUSTODY_NONE;
}

/* ---- slots ------------------------------------------------------------------------ */

/* Releases frozen slots that have arrived. The target may have changed or removed their keys. */
static int end_move(const struct merge *merge, struct source *source)
{
	struct blx__holdings *holdings = &source->holdings;
	const struct blx__slot_move *move = &holdings->move;
	const struct source *target;
	unsigned i;

	if (move->id == 0 || move->from != source->group) {
		return 0;
	}
	target = merge->by_group[move->to];
	if (target == NULL) {
		return no_cut(merge, move->to, "is missing");
	}
	i = blx__holdings_find_prefix(holdings, &move->slice.prefix);
	if (target->holdings.done >= move->id && i < holdings->count) {
		blx__slots_remove_all(&holdings->slices[i].slots, &move->slice.slots);
	}
	return 0;
}

/* Checks that exactly one group holds each slot of the prefix. */
static int check_prefix(const struct merge *merge, const struct blx__prefix *prefix)
{
	struct blx__slots missing = blx__slots_all(prefix);
	unsigned count = 0;
	unsigned i;

	for (i = 0; i < merge->count; i++) {
		const struct blx__holdings *holdings = &merge->sources[i].holdings;
		unsigned at = blx__holdings_find_prefix(holdings, prefix);

		if (at < holdings->count) {
			count += blx__slots_count(&holdings->slices[at].slots);
			blx__slots_remove_all(&missing, &holdings->slices[at].slots);
		}
	}
	return count == prefix->slots && blx__slots_count(&missing) == 0
		       ? 0
		       : no_cut(merge, BLX__SYSTEM_GROUP, "has a slot without exactly one holder");
}

static int check_slots(const struct merge *merge)
{
	const struct blx__holdings *system = &merge->by_group[BLX__SYSTEM_GROUP]->holdings;
	unsigned i;
	unsigned k;
	int rv = 0;

	for (i = 0; rv == 0 && i < system->count; i++) {
		rv = check_prefix(merge, &system->slices[i].prefix);
	}
	for (i = 0; rv == 0 && i < merge->count; i++) {
		const struct source *source = &merge->sources[i];

		for (k = 0; rv == 0 && k < source->holdings.count; k++) {
			if (blx__holdings_find_prefix(system, &source->holdings.slices[k].prefix) ==
				system->count) {
				rv = no_cut(merge, source->group, "has an unknown prefix");
			}
		}
	}
	return rv;
}

/* ---- items ------------------------------------------------------------------------ */

/* The sources that have items left, in descending order of their next keys. */
struct line {
	struct source *sources[BLX__GROUPS_MAX];
	unsigned count;
};

static void line_up(struct line *line, struct source *source)
{
	const struct blx__item *item = source->item;
	unsigned low = 0;
	unsigned high = line->count;

	if (item == NULL) {
		return;
	}
	while (low < high) {
		unsigned middle = (low + high) / 2;
		const struct blx__item *other = line->sources[middle]->item;

		if (blx__key_compare(blx__item_key(item), item->key_len, blx__item_key(other),
			    other->key_len) < 0) {
			low = middle + 1;
		} else {
			high = middle;
		}
	}
	memmove(&line->sources[low + 1], &line->sources[low],
		(line->count - low) * sizeof line->sources[0]);
	line->sources[low] = source;
	line->count++;
}

/* Adds the items in the order of their keys, which builds the tree fastest. */
static int add_items(const struct merge *merge, struct blx__image_builder *builder)
{
	const atomic_bool *cancel = merge->opts->cancel;
	struct line line = {.count = 0};
	unsigned i;
	int rv = 0;

	for (i = 0; i < merge->count; i++) {
		struct source *source = &merge->sources[i];

		source->item = blx__cursor_seek(&source->cursor, source->image->tree, NULL, 0);
		line_up(&line, source);
	}
	while (rv == 0 && line.count > 0) {
		struct source *source = line.sources[--line.count];

		if (merge->opts->yield != NULL) {
			merge->opts->yield();
		}
		if (cancel != NULL && atomic_load_explicit(cancel, memory_order_relaxed)) {
			return BLX_ECANCELED;
		}
		if (holds(source, blx__item_key(source->item), source->item->key_len)) {
			blx__item_ref(source->item);
			rv = blx__image_builder_take_item(builder, source->item);
		}
		source->item = blx__cursor_next(&source->cursor);
		line_up(&line, source);
	}
	return rv;
}

static int build(struct merge *merge)
{
	struct blx__image_meta meta = merge->by_group[BLX__SYSTEM_GROUP]->image->meta;
	struct blx__image_builder *builder = NULL;
	unsigned i;
	int rv;

	for (i = 0; i < merge->count; i++) {
		const struct blx__image_meta *other = &merge->sources[i].image->meta;

		meta.revision = other->revision > meta.revision ? other->revision : meta.revision;
		meta.time_ms = other->time_ms > meta.time_ms ? other->time_ms : meta.time_ms;
	}
	rv = blx__image_builder_create(&meta, &builder);
	rv = rv != 0 ? rv : add_items(merge, builder);
	rv = rv != 0 ? rv : blx__image_builder_finish(builder, &merge->image);
	blx__image_builder_destroy(builder);
	return rv;
}

/* ---- prepared parts --------------------------------------------------------------- */

static bool on_changed(void *data, struct blx__item *old_item, struct blx__item *new_item)
{
	blx__keeps_changed(data, old_item, new_item);
	return true;
}

static int stop_at_foreign(void *data, const struct blx__txn_line *line)
{
	return !holds(data, line->key, line->key_len);
}

/* The group will apply the part at a revision that nobody knows yet. Here it gets the least one
 * possible. Its keys are locked until then, so no guard finds another value at that revision. */
static int apply_part(
	struct merge *merge, struct source *source, struct blx__span bytes, int branch)
{
	struct blx__txn_changes changes = {.cb = on_changed, .data = &merge->keeps};
	struct blx__txn_target target = {.tree = &merge->image->tree,
		.revision = source->image->meta.revision + 1,
		.changes = &changes};
	struct blx__txn_outcome outcome = {0};
	struct blx__txn_reader part;
	struct blx__buf txn = {0};
	struct blx__buf result = {0};
	int rv = blx__txn_read(bytes.data, bytes.len, false, &part, NULL);

	INVARIANT(rv == 0); /* the ledger has only parts that were read */
	if (source->image->meta.revision == 0 ||
		blx__txn_visit(&part, stop_at_foreign, source) != 0) {
		return no_cut(merge, source->group, "has locked a key that it does not hold");
	}
	if (merge->image->meta.revision < target.revision) {
		merge->image->meta.revision = target.revision;
	}
	rv = blx__txn_branch(&part, branch, &txn);
	rv = rv != 0 ? rv : blx__txn_apply_to(&target, txn.data, txn.len, &outcome, &result);
	blx__buf_finish(&txn);
	blx__buf_finish(&result);
	return rv == 0 && outcome.code != 0
		       ? no_cut(merge, source->group, "cannot apply a committed transaction")
		       : rv;
}

static int finish_part(
	struct merge *merge, struct source *source, const struct blx__prepared *prepared)
{
	const struct blx__attempt *attempt = &prepared->attempt;
	const struct source *home = merge->by_group[attempt->home];
	const struct blx__item *item;
	struct blx__decision decision;
	uint8_t verdict;

	if (home == NULL) {
		return no_cut(merge, attempt->home, "is missing");
	}
	item = blx__ledger_get(home->image->ledger,
		blx__ledger_key2(BLX__LEDGER_DECISION, attempt->deadline_ms, attempt->id));
	if (item == NULL) {
		return 0;
	}
	decision = blx__decision_of(item);
	verdict = blx__decision_for(&decision, source->group, prepared->ticket);
	return verdict == BLX__VERDICT_ABORT
		       ? 0
		       : apply_part(merge, source, prepared->part,
				 verdict == BLX__VERDICT_THEN ? BLX__THEN : BLX__ELSE);
}

/* Only the parts of a batch can write the same key, and their ids give their order. */
static int finish_parts(struct merge *merge, struct source *source)
{
	struct blx__ledger_key all = blx__ledger_key(BLX__LEDGER_PREPARED);
	struct blx__cursor cursor;
	const struct blx__item *item = blx__ledger_first(&cursor, source->image->ledger, all);
	int rv = 0;

	for (; rv == 0 && item != NULL; item = blx__ledger_next(&cursor, all)) {
		struct blx__prepared prepared = blx__prepared_of(item);

		rv = finish_part(merge, source, &prepared);
	}
	return rv;
}

/* ---- conditions ------------------------------------------------------------------- */

static int on_unkept(struct blx__item *item, const uint8_t *cause, size_t cause_len, void *data)
{
	struct merge *merge = data;
	bool found;
	int rv = blx__tree_delete(&merge->image->tree, blx__item_key(item), item->key_len, &found);

	(void)cause;
	(void)cause_len;
	if (rv == 0) {
		blx__keeps_changed(&merge->keeps, item, NULL);
	}
	return rv;
}

/* Checks every condition, so the result need not know which ones were due in each group. */
static int settle(struct merge *merge)
{
	struct blx__keeps *keeps = &merge->keeps;
	struct blx__cursor cursor;
	const struct blx__item *item = blx__cursor_seek(&cursor, keeps->kept, NULL, 0);
	uint64_t work;
	int rv = 0;

	for (; rv == 0 && item != NULL; item = blx__cursor_next(&cursor)) {
		rv = blx__keeps_mark(keeps, BLX__KEEPS_PUT, blx__item_key(item), item->key_len);
	}
	rv = rv != 0 ? rv
		     : blx__keeps_settle(
			       keeps, &merge->image->tree, UINT64_MAX, on_unkept, merge, &work);
	POST(rv != 0 || !blx__keeps_behind(keeps));
	return rv;
}

/* ---- the whole -------------------------------------------------------------------- */

static int sources_create(struct merge *merge)
{
	const struct blx__image *const *images = merge->opts->images;
	unsigned count = 0;
	unsigned i;

	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		count += images[i] != NULL;
	}
	merge->sources = blx__calloc(count, sizeof *merge->sources);
	for (i = 0; merge->sources != NULL && i < BLX__GROUPS_MAX; i++) {
		if (images[i] != NULL) {
			struct source *source = &merge->sources[merge->count++];

			source->group = i;
			source->image = images[i];
			blx__ledger_holdings(images[i]->ledger, &source->holdings);
			merge->by_group[i] = source;
		}
	}
	return merge->sources != NULL ? 0 : BLX_ENOMEM;
}

static int run(struct merge *merge)
{
	int rv = sources_create(merge);
	unsigned i;

	for (i = 0; rv == 0 && i < merge->count; i++) {
		rv = end_move(merge, &merge->sources[i]);
	}
	rv = rv != 0 ? rv : check_slots(merge);
	rv = rv != 0 ? rv : build(merge);
	rv = rv != 0 ? rv
		     : blx__keeps_of(merge->image->kept, merge->image->due, &merge->opts->hash_key,
			       &merge->keeps);
	for (i = 0; rv == 0 && i < merge->count; i++) {
		rv = finish_parts(merge, &merge->sources[i]);
	}
	if (rv == 0 && !merge->opts->is_unsettled) {
		rv = settle(merge);
	}
	if (rv == 0) {
		blx__tree_unref(merge->image->kept);
		merge->image->kept = blx__tree_ref(merge->keeps.kept);
	}
	return rv;
}

int blx__merge(const struct blx__merge_opts *opts, struct blx__image **ret_image, blx_error *error)
{
	struct merge merge = {.opts = opts, .error = error};
	int rv;

	PRE(opts->images[BLX__SYSTEM_GROUP] != NULL);

	rv = run(&merge);
	blx__keeps_finish(&merge.keeps);
	blx__free(merge.sources);
	if (rv != 0) {
		blx__image_unref(merge.image);
		return rv == BLX_EPROTO
			       ? rv
			       : blx__error_set(error, rv, "join the images of the groups: %s",
					 blx_strerror(rv));
	}
	*ret_image = merge.image;
	return 0;
}
