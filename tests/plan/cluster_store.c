/* SPDX-License-Identifier: Apache-2.0 */
/* The reads and writes of cluster.h. */
#include "cluster_impl.h"

#include "core/base/mem.h"
#include "store/kv/json.h"
#include "store/kv/path.h"
#include "store/machine/command.h"
#include "store/record/cluster/recover.h"
#include "store/record/service/leftovers.h"

#include <string.h>

json_t *cluster_get(const char *path)
{
	uint8_t key[BLX__KEY_LEN_MAX];
	struct blx__item *item;
	json_t *value = NULL;
	uint64_t revision;
	size_t len;

	if (blx__path_parse(path, strlen(path), key, &len, NULL, NULL) == 0 &&
		blx__machine_get(fleet.feed.machine, key, len, &item, &revision) == 0) {
		value = json_loadb((const char *)blx__item_value(item), item->value_len,
			JSON_DECODE_ANY, NULL);
		blx__item_unref(item);
	}
	return value;
}

bool cluster_put(const char *path, const char *text)
{
	feed_line(&fleet.feed, BLX__TXN_PUT, path, text);
	return feed_commit(&fleet.feed) == 0;
}

int cluster_write(const char *path, const char *text)
{
	struct blx__buf command;
	int code;

	feed_line(&fleet.feed, text != NULL ? BLX__TXN_PUT : BLX__TXN_DELETE, path, text);
	blx__buf_init(&command);
	blx__command_of_txn(&fleet.feed.txn, &command);
	code = blx__command_check(command.data, command.len, NULL);
	blx__buf_finish(&command);
	if (code != 0) {
		blx__txn_finish(&fleet.feed.txn);
		blx__txn_init(&fleet.feed.txn);
		return code;
	}
	fleet.feed.is_of_client = true;
	code = feed_commit(&fleet.feed);
	fleet.feed.is_of_client = false;
	return code;
}

static int restore_item(const struct blx__item *item, void *data)
{
	char path[BLX__PATH_TEXT_SIZE];
	char *text = NULL;
	int rv = blx__record_recover(item, &text);

	if (text != NULL) {
		(void)blx__path_format(blx__item_key(item), item->key_len, path);
		feed_line(&fleet.feed, BLX__TXN_PUT, path, text);
	}
	blx__free(text);
	return rv;
}

static struct blx__image *backup; /* owned; NULL: none */

void cluster_save(void)
{
	backup = blx__machine_pin(fleet.feed.machine);
}

void cluster_restore(void)
{
	struct blx__image *image = backup != NULL ? backup : blx__machine_pin(fleet.feed.machine);
	/* The first cluster has an empty id, and the others their number. */
	json_t *note = json_pack(
		"{s:o, s:[]}", "from_cluster", json_sprintf("%.0u", world.restores++), "hosts");
	char *text;

	backup = NULL;
	(void)blx__image_each_item(image, restore_item, NULL);
	(void)blx__image_each_item(image, blx__recovery_add_host, json_object_get(note, "hosts"));
	blx__image_unref(image);
	text = blx__json_text(note, JSON_COMPACT);
	feed_line(&fleet.feed, BLX__TXN_PUT, "/:config/recovered", text);
	blx__free(text);
	json_decref(note);
	(void)cluster_put("/:config/recovered.fence", BLX__RESTORE_FENCE_TEXT);
	for (unsigned i = 0; i < world.count; i++) {
		cluster_remove(world.hosts[i].base.name);
	}
	cluster_elect();
}

/* The order of the ids would put m10 before m9. */
static const char *end_of(const json_t *migration)
{
	const char *time = json_string_value(json_object_get(migration, "ended_at"));

	return time != NULL ? time : "";
}

json_t *cluster_migrated(const char *service)
{
	static const char dir[] = ":migrated";
	struct blx__image *image = blx__machine_pin(fleet.feed.machine);
	struct blx__cursor cursor;
	const struct blx__item *item = blx__cursor_seek(
		&cursor, blx__image_tree(image), (const uint8_t *)dir, sizeof dir - 1);
	json_t *last = NULL;

	for (; blx__item_begins(item, dir, sizeof dir - 1); item = blx__cursor_next(&cursor)) {
		json_t *record =
			json_loadb((const char *)blx__item_value(item), item->value_len, 0, NULL);
		const char *name = json_string_value(json_object_get(record, "service"));

		if (name != NULL && strcmp(name, service) == 0 &&
			strcmp(end_of(record), end_of(last)) >= 0) {
			json_decref(last);
			last = json_incref(record);
		}
		json_decref(record);
	}
	blx__image_unref(image);
	return last;
}
