/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/membership/pairs.h"

#include "cluster/group/impl.h"
#include "core/base/mem.h"

#include <string.h>

/* An administrator may have put any value there. */
static bool pair_of(const struct blx__item *item, struct blx__pair *ret_pair)
{
	uint8_t key[BLX__PAIR_KEY_LEN + 1];

	if (item == NULL || item->key_len != BLX__PAIR_KEY_LEN ||
		!blx__pair_parse(blx__item_value(item), item->value_len, ret_pair)) {
		return false;
	}
	blx__pair_key(ret_pair->id, key);
	return memcmp(key, blx__item_key(item), BLX__PAIR_KEY_LEN) == 0;
}

uint64_t blx__pairs_find(
	struct blx__group *group, const uint8_t id[BLX__CLUSTER_ID_LEN], struct blx__pair *ret_pair)
{
	uint8_t key[BLX__PAIR_KEY_LEN + 1];
	const struct blx__item *item;

	blx__pair_key(id, key);
	item = blx__tree_get(blx__group_inside(group).tree, key, BLX__PAIR_KEY_LEN);
	return pair_of(item, ret_pair) ? item->mod_revision : 0;
}

/* Skips as many pairs, and then those without the key. pin NULL: any key. */
static bool search(struct blx__group *group, unsigned skip, const struct blx__pin *pin,
	struct blx__pair *ret_pair)
{
	struct blx__cursor cursor;
	const struct blx__item *item = blx__cursor_seek(&cursor, blx__group_inside(group).tree,
		(const uint8_t *)BLX__PAIRS_DIR, sizeof BLX__PAIRS_DIR);
	unsigned number = 0;

	for (; number < BLX__PAIRS_MAX &&
		blx__item_begins(item, BLX__PAIRS_DIR, sizeof BLX__PAIRS_DIR);
		item = blx__cursor_next(&cursor)) {
		if (pair_of(item, ret_pair) && number++ >= skip &&
			(pin == NULL || blx__pair_has(ret_pair, pin))) {
			return true;
		}
	}
	return false;
}

bool blx__pairs_at(struct blx__group *group, unsigned number, struct blx__pair *ret_pair)
{
	return search(group, number, NULL, ret_pair);
}

bool blx__pairs_find_key(
	struct blx__group *group, const struct blx__pin *pin, struct blx__pair *ret_pair)
{
	return search(group, 0, pin, ret_pair);
}

bool blx__pairs_own(struct blx__group *group, struct blx__pair *ret_pair)
{
	const struct blx__members *members = blx__group_committed(group);
	unsigned i;

	*ret_pair = (struct blx__pair){.index = blx__raft_committed(group->info.raft)};
	memcpy(ret_pair->id, group->info.identity->cluster_id, sizeof ret_pair->id);
	memcpy(ret_pair->name, group->info.identity->cluster, sizeof ret_pair->name);
	for (i = 0; i < members->count && ret_pair->count < BLX__PAIR_HOSTS_MAX; i++) {
		const struct blx__member *member = &members->list[i];
		struct blx__host_at *host = &ret_pair->hosts[ret_pair->count];
		struct blx__pins pins = blx__group_pins(group, member);

		if (member->role == BLX__VOTER && pins.count > 0) {
			memcpy(host->address, member->address, strlen(member->address));
			memcpy(host->pins.list, pins.list, pins.count * sizeof pins.list[0]);
			host->pins.count = pins.count;
			ret_pair->count++;
		}
	}
	return ret_pair->count > 0 && blx__raft_conf_index(group->info.raft) <= ret_pair->index;
}

int blx__pairs_put(struct blx__txn *txn, const struct blx__pair *pair, uint64_t revision)
{
	BLX__CLEANUP_FREE char *text = blx__pair_text(pair);
	uint8_t key[BLX__PAIR_KEY_LEN + 1];
	struct blx__txn_line line = {.kind = BLX__TXN_IF_REVISION,
		.key = key,
		.key_len = BLX__PAIR_KEY_LEN,
		.revision = revision};
	int rv;

	if (text == NULL) {
		return BLX_ENOMEM;
	}
	blx__pair_key(pair->id, key);
	rv = revision != 0 ? blx__txn_add(txn, &line) : 0;
	line = (struct blx__txn_line){.kind = BLX__TXN_PUT,
		.key = key,
		.key_len = BLX__PAIR_KEY_LEN,
		.value = (const uint8_t *)text,
		.value_len = strlen(text)};
	return rv == 0 ? blx__txn_add(txn, &line) : rv;
}
