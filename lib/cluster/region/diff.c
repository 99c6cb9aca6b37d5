/* SPDX-License-Identifier: Apache-2.0 */
/* Lists the writes that a staged image would drop. <blixard/region.h> describes the fields. */
#include "cluster/region/regions.h"

#include "cluster/shard/replica.h"
#include "core/base/fresh.h"
#include "core/base/hex.h"
#include "store/machine/region/region_fork.h"
#include "store/machine/region/region_loss.h"

#include <jansson.h>

/* A page ends at one of these. Its text may take six times the bytes of the values. */
#define PAGE_BYTES  (128 * 1024)
#define PAGE_STEPS  (256 * 1024)
#define ENTRY_BYTES 128

/* Sets the field to the bytes if they are text, and otherwise the field "<name>_hex". */
static int set_bytes(
	json_t *object, const char *name, const char *name_hex, const void *data, size_t len)
{
	BLX__CLEANUP_FREE char *hex = NULL;
	json_t *text = memchr(data, 0, len) == NULL ? json_stringn(data, len) : NULL;

	if (text != NULL) {
		return json_object_set_new(object, name, text);
	}
	hex = blx__malloc(2 * len + 1);
	if (hex != NULL) {
		blx__hex_encode(data, len, hex);
	}
	return hex != NULL ? json_object_set_new(object, name_hex, json_stringn(hex, 2 * len)) : -1;
}

/* Escapes all bytes beyond ASCII, so that any path is a text of JSON. */
static json_t *path_json(const uint8_t *key, size_t len)
{
	static const char digits[] = "0123456789ABCDEF";
	char path[BLX__PATH_TEXT_SIZE];
	char escaped[3 * BLX__PATH_TEXT_SIZE];
	size_t path_len = blx__path_format(key, len, path);
	json_t *text = json_stringn(path, path_len);
	size_t at = 0;
	size_t i;

	for (i = 0; text == NULL && i < path_len; i++) {
		uint8_t byte = (uint8_t)path[i];

		escaped[at++] = byte < 0x80 ? path[i] : '%';
		if (byte >= 0x80) {
			escaped[at++] = digits[byte >> 4];
			escaped[at++] = digits[byte & 15];
		}
	}
	return text != NULL ? text : json_stringn(escaped, at);
}

static json_t *kept_json(const struct blx__item *own)
{
	return json_pack("{s:o, s:I}", "path", path_json(blx__item_key(own), own->key_len),
		"revision", (json_int_t)own->mod_revision);
}

/* A reader that ignores "uncertain" must not replay such a line, so it is "superseded" too. */
static json_t *lost_json(enum blx__fate fate, const struct blx__item *const items[2])
{
	const struct blx__item *own = items[0];
	const struct blx__item *any = own != NULL ? own : items[1];
	json_t *entry = json_pack("{s:o, s:b, s:b, s:b, s:b, s:I}", "path",
		path_json(blx__item_key(any), any->key_len), "removed", own == NULL, "conditional",
		own != NULL && own->keep_len != 0, "superseded", fate != BLX__FATE_LOST,
		"uncertain", fate == BLX__FATE_UNKNOWN, "source_revision",
		(json_int_t)(items[1] != NULL ? items[1]->mod_revision : 0));

	if (entry != NULL && own != NULL &&
		(json_object_set_new(
			 entry, "revision", json_integer((json_int_t)own->mod_revision)) != 0 ||
			set_bytes(entry, "value", "value_hex", blx__item_value(own),
				own->value_len) != 0)) {
		json_decref(entry);
		return NULL;
	}
	return entry;
}

static json_t *page_json(const struct blx__machine *machine, struct blx__key *key)
{
	const struct blx__tree *own = blx__machine_inside(machine).tree;
	json_t *lost = json_array();
	json_t *kept = json_array();
	const struct blx__item *items[2];
	struct blx__tree_pair pair;
	struct blx__fork fork;
	size_t bytes = 0;
	size_t steps = 0;

	blx__fork_init(&fork, blx__machine_region(machine), own,
		blx__machine_inside(machine).meta->revision, blx__machine_staged(machine));
	blx__tree_pair_begin(&pair, own, blx__machine_staged(machine), key);
	while (bytes < PAGE_BYTES && steps++ < PAGE_STEPS && blx__tree_pair_next(&pair, items)) {
		enum blx__fate fate = blx__fork_fate(&fork, items);
		bool is_lost = fate != BLX__FATE_KEPT;

		if (fate == BLX__FATE_NONE) {
			continue;
		}
		if (json_array_append_new(is_lost ? lost : kept,
			    is_lost ? lost_json(fate, items) : kept_json(items[0])) != 0) {
			json_decref(lost);
			json_decref(kept);
			return NULL;
		}
		bytes += ENTRY_BYTES +
			 (items[0] != NULL ? blx__item_bytes(items[0]) : items[1]->key_len);
	}
	return json_pack("{s:o, s:o, s:b, s:o}", "lost", lost, "kept", kept, "exact",
		blx__fork_is_exact(&fork), "next",
		blx__tree_pair_peek(&pair, key) ? path_json(key->bytes, key->len) : json_null());
}

void blx__regions_answer_diff(struct blx__regions *regions, struct blx__request *request)
{
	const struct blx__machine *machine = blx__group_machine(regions->pull.system->group);
	struct blx__reader reader = blx__reader_of(request->body, request->body_len);
	struct blx__key key;

	(void)blx__fresh_get(&reader);
	(void)blx__key_get(&reader, &key);
	if (!blx__reader_done(&reader)) {
		blx__request_fail(request, BLX_EPROTO, "region diff: the request is malformed");
	} else if ((blx__machine_region(machine)->flags & BLX__REGION_HELD) == 0) {
		blx__request_fail(request, BLX_ECONFLICT,
			"region diff: there is none unless the state is \"diverged\"; let this "
			"cluster follow the new primary, which drops nothing until you accept it");
	} else {
		blx__regions_answer_json(request, page_json(machine, &key));
	}
}
