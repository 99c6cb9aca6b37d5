/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/status_locked.h"

#include "cluster/shard/replica.h"
#include "store/kv/path.h"
#include "store/kv/txn.h"
#include "store/machine/shard/ledger.h"

/* For each pair of a group and a home. */
#define PATHS_MAX 8

#define IS_FULL   1

/* Returns 0 to go on, IS_FULL or BLX_ENOMEM. */
static int add_path(void *data, const struct blx__txn_line *line)
{
	char text[BLX__PATH_TEXT_SIZE];
	json_t *paths = data;
	json_t *path;
	size_t i;

	if (json_array_size(paths) == PATHS_MAX) {
		return IS_FULL;
	}
	(void)blx__path_format(line->key, line->key_len, text);
	path = blx__status_string(text);
	for (i = 0; i < json_array_size(paths); i++) {
		if (json_equal(json_array_get(paths, i), path)) {
			json_decref(path);
			return 0;
		}
	}
	return json_array_append_new(paths, path) == 0 ? 0 : BLX_ENOMEM;
}

/* Appends an object to the list if parts of the group wait for the home. BLX_ENOMEM. */
static int add_waiting(
	const struct blx__shards_look *look, unsigned group, unsigned home, json_t *list)
{
	const struct blx__tree *ledger =
		blx__group_inside(look->shards->replicas[group]->group).ledger;
	struct blx__ledger_key all = blx__ledger_key(BLX__LEDGER_PREPARED);
	json_t *paths = look->is_admin ? json_array() : json_null();
	struct blx__cursor cursor;
	const struct blx__item *item = blx__ledger_first(&cursor, ledger, all);
	int count = 0;
	int rv = 0;

	for (; item != NULL; item = blx__ledger_next(&cursor, all)) {
		struct blx__prepared part = blx__prepared_of(item);

		count += part.attempt.home == home;
		if (part.attempt.home == home && look->is_admin && rv == 0) {
			rv = blx__txn_each_line(part.part.data, part.part.len, add_path, paths);
		}
	}
	if (count == 0 || rv == BLX_ENOMEM) {
		json_decref(paths);
		return rv == BLX_ENOMEM ? rv : 0;
	}
	return json_array_append_new(
		       list, json_pack("{s:i, s:i, s:i, s:o}", "group", (int)group, "home",
				     (int)home, "transactions", count, "paths", paths)) == 0
		       ? 0
		       : BLX_ENOMEM;
}

static bool lacks_leader(const struct blx__shards_look *look, unsigned group)
{
	return group == BLX__SYSTEM_GROUP ? look->reports[group].leader == 0
					  : blx__shards_is_leaderless(look->shards, group);
}

json_t *blx__locked_json(const struct blx__shards_look *look)
{
	json_t *list = json_array();
	unsigned group;
	unsigned home;

	for (home = 0; home < BLX__GROUPS_MAX; home++) {
		for (group = 1; lacks_leader(look, home) && group < BLX__GROUPS_MAX; group++) {
			if (look->shards->replicas[group] != NULL &&
				add_waiting(look, group, home, list) != 0) {
				json_decref(list);
				return NULL;
			}
		}
	}
	return list;
}
