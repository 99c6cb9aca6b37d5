/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/serve/checkpoints_v6.h"

#include "cluster/group/group.h"
#include "cluster/group/own_write.h"
#include "cluster/serve/keeper.h"
#include "core/base/mem.h"
#include "store/record/cluster/lease_record.h"

#include <string.h>

static void on_removed(int code, void *data, uint64_t id)
{
	struct blx__keeper *keeper = data;

	(void)code; /* the renewal tries again */
	blx__leases_written(&keeper->leases, id);
}

/* Adds the lines that replace the record's value, and keep its conditions. */
static int rewrite_encode(struct blx__txn *txn, const struct blx__item *item, const char *text)
{
	struct blx__txn_line line = {.kind = BLX__TXN_IF_REVISION,
		.key = blx__item_key(item),
		.key_len = item->key_len,
		.revision = item->mod_revision};
	int rv = blx__txn_add(txn, &line);

	line.kind = item->keep_len > 0 ? BLX__TXN_PUT_WHILE : BLX__TXN_PUT;
	line.value = (const uint8_t *)text;
	line.value_len = strlen(text);
	line.keep = blx__item_keep(item);
	line.keep_len = item->keep_len;
	return rv != 0 ? rv : blx__txn_add(txn, &line);
}

static void remove_checkpoint(struct blx__keeper *keeper, uint64_t id)
{
	struct blx__own_write_opts opts = {
		.here_only = true, .cb = on_removed, .data = keeper, .number = id};
	uint8_t key[BLX__LEASE_KEY_LEN];
	const struct blx__item *item;
	char *text = NULL;
	struct blx__txn txn;

	blx__lease_key(id, key);
	item = blx__tree_get(blx__group_inside(keeper->group).tree, key, sizeof key);
	if (item != NULL) {
		text = blx__lease_without_checkpoint(blx__item_value(item), item->value_len);
	}
	blx__txn_init(&txn);
	if (text == NULL || rewrite_encode(&txn, item, text) != 0 ||
		blx__own_write(keeper->group, &txn, &opts) != 0) {
		blx__leases_written(&keeper->leases, id);
	}
	blx__txn_finish(&txn);
	blx__free(text);
}

bool blx__checkpoints_v6_clear(struct blx__keeper *keeper, uint64_t id)
{
	if (blx__leases_checkpoint_stale(&keeper->leases, id)) {
		remove_checkpoint(keeper, id);
	}
	return blx__leases_is_clear(&keeper->leases, id);
}
