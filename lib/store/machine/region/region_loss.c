/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/region/region_loss.h"

#include "core/base/format.h"

void blx__tree_pair_begin(struct blx__tree_pair *pair, const struct blx__tree *first,
	const struct blx__tree *second, const struct blx__key *from)
{
	pair->next[0] = first != NULL
				? blx__cursor_seek(&pair->cursors[0], first, from->bytes, from->len)
				: NULL;
	pair->next[1] = blx__cursor_seek(&pair->cursors[1], second, from->bytes, from->len);
}

static int order_of(const struct blx__tree_pair *pair)
{
	const struct blx__item *a = pair->next[0];
	const struct blx__item *b = pair->next[1];

	if (a == b) {
		return 0;
	}
	if (a == NULL || b == NULL) {
		return a == NULL ? 1 : -1;
	}
	return blx__key_compare(blx__item_key(a), a->key_len, blx__item_key(b), b->key_len);
}

bool blx__tree_pair_next(struct blx__tree_pair *pair, const struct blx__item *ret_items[2])
{
	int order = order_of(pair);
	unsigned i;

	ret_items[0] = order <= 0 ? pair->next[0] : NULL;
	ret_items[1] = order >= 0 ? pair->next[1] : NULL;
	for (i = 0; i < 2; i++) {
		if (ret_items[i] != NULL) {
			pair->next[i] = blx__cursor_next(&pair->cursors[i]);
		}
	}
	return ret_items[0] != NULL || ret_items[1] != NULL;
}

bool blx__tree_pair_peek(const struct blx__tree_pair *pair, struct blx__key *ret_key)
{
	const struct blx__item *item = pair->next[order_of(pair) > 0];

	ret_key->len = 0;
	if (item != NULL) {
		ret_key->len = item->key_len;
		memcpy(ret_key->bytes, blx__item_key(item), item->key_len);
	}
	return item != NULL;
}

/* Positions of different families say nothing about each other. A cluster that changes its family
 * may use the number of an epoch again. */
static bool is_related(const struct blx__region *region)
{
	return blx__region_id_equal(region->family, region->claim.family);
}

/* Returns the last revision that the staged image shares with the data. 0: none is known. */
static uint64_t shared_of(const struct blx__region *region)
{
	const struct blx__region_position *fork = &region->staging.origin.fork;

	if (!is_related(region) || !blx__region_same_history(fork, &region->position)) {
		return 0;
	}
	return fork->cut == 0 ? fork->revision : 0;
}

/* Returns whether the cluster may have had a key that only the image has. A position without a
 * revision is that of its own writes. */
static bool may_have_removed(const struct blx__region *region)
{
	return blx__region_same_history(&region->staging.origin.fork, &region->position) ||
	       (region->position.revision == 0 && is_related(region));
}

/* items: the own one, and that of the image. */
static bool is_lost(const struct blx__region *region, const struct blx__item *const items[2])
{
	const struct blx__region_origin *origin = &region->staging.origin;
	const struct blx__item *any = items[0] != NULL ? items[0] : items[1];
	uint64_t shared = shared_of(region);

	if (blx__region_key_is_local_at(BLX__FORMAT_GROUPS, blx__item_key(any), any->key_len)) {
		return false;
	}
	if (items[0] == NULL) {
		return may_have_removed(region) && items[1]->mod_revision < origin->revision;
	}
	return items[0]->mod_revision > shared && !blx__item_has_same_value(items[0], items[1]);
}

/* Returns whether the cluster has only followed the old history, and not beyond the fork. A source
 * that was promoted on its own data has all of that history. */
static bool is_before_fork(const struct blx__region *region)
{
	const struct blx__region_position *fork = &region->staging.origin.fork;
	const struct blx__region_position *own = &region->position;

	if (!blx__region_same_history(fork, own)) {
		return false;
	}
	if (blx__region_id_equal(fork->cluster, region->staging.to.cluster)) {
		return true;
	}
	if (fork->cut != 0 || own->cut != 0) {
		return blx__region_position_equal(fork, own);
	}
	/* An old primary has no revision in its position, however much it has written. That equals
	 * the fork of a follower that was promoted with an empty image. */
	return own->revision != 0 && own->revision <= fork->revision;
}

bool blx__region_has_loss(const struct blx__region *region, const struct blx__tree *own,
	const struct blx__tree *staged)
{
	bool sees_removals = may_have_removed(region);
	const struct blx__item *items[2];
	struct blx__tree_pair pair;

	if (is_related(region) &&
		(blx__region_same_history(&region->staging.to, &region->position) ||
			is_before_fork(region))) {
		return false;
	}
	blx__tree_pair_begin(&pair, own, staged, &(struct blx__key){.len = 0});
	while ((sees_removals || pair.next[0] != NULL) && blx__tree_pair_next(&pair, items)) {
		if (is_lost(region, items)) {
			return true;
		}
	}
	return false;
}
