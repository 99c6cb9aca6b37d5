/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz_pair.h"

#include "fuzz.h"
#include "store/kv/slots.h"
#include "store/machine/keeps.h"
#include "store/machine/shard/cargo.h"
#include "store/watch/history.h"

#include <string.h>

void fuzz_pair_begin(struct fuzz_pair *pair, unsigned group)
{
	static const uint8_t cluster_id[16] = {1};
	unsigned i;

	pair->group = group;
	pair->time_ms = FUZZ_TIME_MS;
	pair->code = blx__history_create(4096, &pair->history);
	for (i = 0; i < 2 && pair->code == 0; i++) {
		pair->code = blx__machine_create(cluster_id, &pair->machines[i]);
		if (pair->code == 0) {
			blx__machine_set_group(pair->machines[i], pair->group);
		}
	}
	if (pair->code == 0) {
		struct blx__machine_observer observer = blx__history_observer(pair->history);

		blx__machine_observe(pair->machines[0], &observer);
	}
}

void fuzz_pair_end(struct fuzz_pair *pair)
{
	unsigned i;

	for (i = 0; i < 2; i++) {
		blx__machine_destroy(pair->machines[i]);
		blx__buf_finish(&pair->replies[i]);
	}
	blx__history_destroy(pair->history);
}

/* ---- entries ---- */

static void on_reply(void *data, const struct blx__entry_header *header, unsigned position,
	const struct blx__reply *reply)
{
	(void)header;
	(void)position;
	blx__put_u32(data, (uint32_t)reply->code);
	blx__put_u64(data, reply->revision);
	blx__buf_append(data, reply->body, reply->body_len);
}

static uint64_t hash_of(const struct fuzz_pair *pair, unsigned i)
{
	struct blx__machine_stats stats;

	blx__machine_stats_get(pair->machines[i], &stats);
	return stats.hash ^ blx__shard_hash(pair->replies[i].data, pair->replies[i].len);
}

void fuzz_pair_apply(struct fuzz_pair *pair, uint8_t kind, uint8_t seq, struct blx__span body)
{
	struct blx__command command = {.kind = kind, .body = body.data, .body_len = body.len};
	struct blx__buf bytes = {0};
	struct blx__buf entry = {0};
	unsigned i;

	if (seq != 0) {
		command.session = 1 + seq / 64;
		command.session_born_ms = FUZZ_TIME_MS;
		command.seq = 1 + seq % 64;
		command.acked = 1;
	}
	blx__command_encode(&command, &bytes);
	blx__entry_begin(&entry, &(struct blx__entry_header){.time_ms = pair->time_ms});
	blx__entry_add(&entry, bytes.data, bytes.len);
	blx__entry_end(&entry);
	pair->code = blx__buf_ok(&bytes) && blx__buf_ok(&entry) ? 0 : BLX_ENOMEM;
	pair->index++;
	for (i = 0; i < 2 && pair->code == 0; i++) {
		(void)blx__command_check(bytes.data, bytes.len, NULL);
		blx__buf_reset(&pair->replies[i]);
		pair->code = blx__machine_apply(pair->machines[i], pair->index, 1, entry.data,
			entry.len, on_reply, &pair->replies[i]);
	}
	pair->answer = pair->replies[0].len >= 4 ? (int)blx__load_u32(pair->replies[0].data) : 0;
	FUZZ_HOLDS(pair->code != 0 || hash_of(pair, 0) == hash_of(pair, 1));
	blx__buf_finish(&bytes);
	blx__buf_finish(&entry);
}

void fuzz_cargo_put(const struct blx__buf *txn, struct blx__buf *cargo)
{
	struct blx__txn_outcome outcome;
	struct blx__buf result = {0};
	struct blx__tree *tree = NULL;
	const struct blx__item *item = NULL;
	struct blx__cursor cursor;

	if (blx__tree_create(&tree) == 0 &&
		blx__txn_apply(&tree, txn->data, txn->len, 1, &outcome, &result) == 0) {
		item = blx__cursor_seek(&cursor, tree, NULL, 0);
	}
	for (; item != NULL; item = blx__cursor_next(&cursor)) {
		if (item->value_len > 0) {
			blx__cargo_put_item(cargo, item);
		} else {
			blx__cargo_put_gone(cargo, blx__item_key(item), item->key_len);
		}
	}
	blx__tree_unref(tree);
	blx__buf_finish(&result);
}

/* ---- images ---- */

struct copying {
	struct blx__image_builder *builder;
	struct blx__key key; /* of the ledger, to leave out */
};

static int copy_session(uint64_t id, const void *state, size_t len, void *data)
{
	return blx__image_builder_add_session(((struct copying *)data)->builder, id, state, len);
}

static int copy_item(const struct blx__item *item, void *data)
{
	struct blx__image_item copy = {blx__item_key(item), item->key_len, blx__item_value(item),
		item->value_len, blx__item_keep(item), item->keep_len, item->create_revision,
		item->mod_revision, item->version};

	return blx__image_builder_add_item(((struct copying *)data)->builder, &copy);
}

static int copy_due(unsigned map, const struct blx__item *item, void *data)
{
	struct copying *copying = data;
	struct blx__key key = {.len = item->key_len};

	memcpy(key.bytes, blx__item_key(item), key.len);
	if (map == BLX__KEEPS_MAPS && key.len == copying->key.len &&
		memcmp(key.bytes, copying->key.bytes, key.len) == 0) {
		return 0;
	}
	return blx__image_builder_add_due(
		copying->builder, map, &key, blx__item_value(item), item->value_len);
}

/* Copies the state as a file would. With a value, the ledger has that at the key. */
static struct blx__image *image_of(
	struct blx__machine *machine, struct copying *copying, const struct blx__span *value)
{
	struct blx__image *image = blx__machine_pin(machine);
	struct blx__image *copy = NULL;
	int rv = image != NULL
			 ? blx__image_builder_create(blx__image_meta(image), &copying->builder)
			 : BLX_ENOMEM;

	rv = rv != 0 ? rv : blx__image_each_session(image, copy_session, copying);
	rv = rv != 0 ? rv : blx__image_each_item(image, copy_item, copying);
	rv = rv != 0 ? rv : blx__image_each_due(image, copy_due, copying);
	FUZZ_HOLDS(rv == 0);
	if (rv == 0 && value != NULL) {
		rv = blx__image_builder_add_due(
			copying->builder, BLX__KEEPS_MAPS, &copying->key, value->data, value->len);
	}
	if (rv == 0) {
		(void)blx__image_builder_finish(copying->builder, &copy);
	}
	blx__image_builder_destroy(copying->builder);
	blx__image_unref(image);
	return copy;
}

void fuzz_pair_restart(struct fuzz_pair *pair, struct blx__reader *item)
{
	struct copying copying = {.builder = NULL};
	struct blx__span value = {0};
	struct blx__image *image;
	unsigned i;

	if (item != NULL) {
		const uint8_t *key = blx__get_bytes(item, BLX__KEY_LEN_MAX, &copying.key.len);

		value.data = blx__get_bytes(item, item->len, &value.len);
		if (!blx__reader_ok(item)) {
			return;
		}
		memcpy(copying.key.bytes, key, copying.key.len);
	}
	image = image_of(pair->machines[0], &copying, item != NULL ? &value : NULL);
	for (i = item == NULL; image != NULL && i < 2 && pair->code == 0; i++) {
		pair->code = blx__machine_restore(pair->machines[i], image);
	}
	blx__image_unref(image);
}
