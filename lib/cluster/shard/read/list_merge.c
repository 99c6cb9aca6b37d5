/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/read/list_merge.h"

#include "cluster/serve/list.h"

#include <string.h>

/* A list with a limit can begin again after a move only within its first page
 * (shard/read/gather.c). So merged pages are larger than those of a group. */
#define PAGE_BYTES   (2 * BLX__LIST_PAGE_BYTES)
#define PAGE_ENTRIES (2 * BLX__LIST_PAGE_ENTRIES)

static bool is_of_keys(const struct blx__list_merge *merge)
{
	return (merge->flags & BLX__LIST_KEYS) != 0;
}

int blx__list_merge_take(struct blx__list_merge *merge)
{
	unsigned i;
	int rv = 0;

	for (i = 0; i < merge->fan.count; i++) {
		struct blx__fan_part *part = &merge->fan.parts[i];
		struct blx__list_head *head = &merge->strands[i].head;

		if (!part->is_new) {
			continue;
		}
		part->is_new = false;
		if (blx__list_head_get(&part->reader, head) != 0 ||
			(head->more && head->count == 0)) {
			rv = BLX_EPROTO;
		}
	}
	return rv;
}

bool blx__list_merge_settle(struct blx__list_merge *merge)
{
	const struct blx__fan *fan = &merge->fan;
	struct blx__reader keys = merge->keys;
	bool covers = true;

	blx__claims_settle(fan->claims, fan->count);
	if (!is_of_keys(merge)) {
		return blx__claims_cover(fan->claims, fan->count, merge->dir.bytes, merge->dir.len);
	}
	while (covers && blx__reader_left(&keys) > 0) {
		size_t len;
		const uint8_t *key = blx__get_bytes(&keys, BLX__KEY_LEN_MAX, &len);

		covers = blx__claims_cover(fan->claims, fan->count, key, len);
	}
	return covers;
}

static bool has_yielded(const struct blx__list_merge *merge, unsigned i)
{
	const struct blx__list_entry *entry = &merge->strands[i].entry;
	size_t len = is_of_keys(merge) ? 0 : merge->dir.len;
	uint8_t key[2 * BLX__KEY_LEN_MAX + 1];

	if (len > 0) {
		memcpy(key, merge->dir.bytes, len);
		key[len++] = BLX__KEY_SEPARATOR;
	}
	if (entry->name_len > 0) {
		memcpy(key + len, entry->name, entry->name_len);
	}
	return blx__claim_has_yielded(&merge->fan.claims[i], key, len + entry->name_len);
}

/* Each group has an entry for each named key, so one that is ignored stays, but is empty. */
static int advance(struct blx__list_merge *merge, unsigned i)
{
	struct blx__strand *strand = &merge->strands[i];
	struct blx__list_entry *entry = &strand->entry;

	while (!strand->has_entry && strand->head.count > 0) {
		if (blx__list_entry_get(&merge->fan.parts[i].reader, entry) != 0) {
			return BLX_EPROTO;
		}
		strand->head.count--;
		strand->has_entry = !has_yielded(merge, i);
		if (!strand->has_entry && is_of_keys(merge)) {
			*entry = (struct blx__list_entry){
				.name = entry->name, .name_len = entry->name_len};
			strand->has_entry = true;
		}
	}
	return 0;
}

static int compare(const struct blx__list_entry *a, const struct blx__list_entry *b)
{
	return blx__key_compare(a->name, a->name_len, b->name, b->name_len);
}

/* A directory above the slots is in several groups, and its value in one of them. */
static void put_least(struct blx__list_merge *merge, const struct blx__list_entry *least)
{
	struct blx__list_entry entry = *least;
	bool has_children = false;
	size_t len;
	unsigned i;

	for (i = 0; i < merge->fan.count; i++) {
		struct blx__strand *strand = &merge->strands[i];

		if (strand->has_entry && compare(&strand->entry, least) == 0) {
			entry = strand->entry.has_value ? strand->entry : entry;
			has_children = has_children || strand->entry.has_children;
			strand->has_entry = false;
		}
	}
	entry.has_children = has_children;
	blx__list_entry_put(&merge->entries, &entry);
	merge->count++;
	if (is_of_keys(merge)) {
		(void)blx__get_bytes(&merge->keys, BLX__KEY_LEN_MAX, &len);
	}
}

static bool is_full(const struct blx__list_merge *merge)
{
	return (merge->limit != 0 && merge->count >= merge->limit) ||
	       merge->count >= PAGE_ENTRIES || merge->entries.len >= PAGE_BYTES;
}

int blx__list_merge_run(struct blx__list_merge *merge)
{
	for (;;) {
		const struct blx__list_entry *least = NULL;
		bool is_dry = false;
		unsigned i;

		for (i = 0; i < merge->fan.count; i++) {
			const struct blx__strand *strand = &merge->strands[i];

			if (advance(merge, i) != 0) {
				return BLX_EPROTO;
			}
			is_dry = is_dry || blx__strand_is_dry(strand);
			if (strand->has_entry &&
				(least == NULL || compare(&strand->entry, least) < 0)) {
				least = &strand->entry;
			}
		}
		if (least == NULL && !is_dry) {
			return BLX__LIST_MERGE_ENDED;
		}
		if (is_of_keys(merge) && blx__reader_left(&merge->keys) == 0) {
			return BLX_EPROTO; /* the client has named other keys than before */
		}
		if (is_full(merge) || is_dry) {
			return is_full(merge) ? BLX__LIST_MERGE_FULL : BLX__LIST_MERGE_DRY;
		}
		put_least(merge, least);
	}
}
