/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/cluster/zone.h"

#include "core/base/groups.h"
#include "core/base/mem.h"
#include "store/record/table/fields.h"
#include "store/record/table/structs.h"

#include <stdio.h>
#include <string.h>

#define PREFER         "leader.prefer"
#define PREFER_LEN     (sizeof PREFER - 1)
#define PREFER_KEY     ":config\0" PREFER
#define PREFER_KEY_LEN (sizeof PREFER_KEY - 1)

/* ---- zones ---------------------------------------------------------------------- */

static bool is_letter(char c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
	       c == '-' || c == '_' || c == '.';
}

static bool is_zone(const char *text, size_t len)
{
	size_t i;

	for (i = 0; i < len; i++) {
		if (!is_letter(text[i]) &&
			(text[i] != '/' || i == 0 || i == len - 1 || text[i - 1] == '/')) {
			return false;
		}
	}
	return len > 0 && len < BLX_NAME_SIZE;
}

int blx__zone_check(const char *text, size_t len, blx_error *error)
{
	return is_zone(text, len) ? 0
				  : blx__error_set(error, BLX_EINVAL,
					    "a zone must be ZONE or REGION/ZONE, with up to %d "
					    "letters, digits "
					    "and \"-_.\" (example: eu/a)",
					    BLX_NAME_SIZE - 1);
}

/* Drops the newline that echo writes. */
static size_t trimmed(const void *value, size_t len)
{
	return len > 0 && ((const char *)value)[len - 1] == '\n' ? len - 1 : len;
}

int blx__zone_put_check(const struct blx__txn_line *put, blx_error *error)
{
	if (put->key_len <= sizeof BLX__ZONES_DIR ||
		memcmp(put->key, BLX__ZONES_DIR, sizeof BLX__ZONES_DIR) != 0) {
		return 0;
	}
	return blx__zone_check(
		(const char *)put->value, trimmed(put->value, put->value_len), error);
}

size_t blx__zone_region_len(const char *zone)
{
	return strcspn(zone, "/");
}

enum blx__distance blx__zone_distance(const char *a, const char *b)
{
	size_t len = blx__zone_region_len(a);

	if (len == 0 || len != blx__zone_region_len(b) || memcmp(a, b, len) != 0) {
		return BLX__FAR;
	}
	return strcmp(a, b) == 0 ? BLX__SAME_ZONE : BLX__SAME_REGION;
}

static int zone_of_node(const struct blx__item *item, char ret_zone[BLX_NAME_SIZE])
{
	BLX__CLEANUP_FREE struct blx__host *host = blx__malloc(sizeof *host);
	int rv = host != NULL ? blx__record_decode(blx__record_of(BLX_RECORD_HOST),
					blx__item_value(item), item->value_len, host, NULL)
			      : BLX_ENOMEM;

	if (rv == 0) {
		memcpy(ret_zone, host->zone, BLX_NAME_SIZE);
		blx__free(host->extra);
	}
	return rv == BLX_ENOMEM ? rv : 0;
}

int blx__zone_of(const struct blx__tree *tree, const char *name, char ret_zone[BLX_NAME_SIZE])
{
	const struct blx__item *item =
		blx__tree_child(tree, blx__record_of(BLX_RECORD_HOST)->dir, name);
	size_t len;

	ret_zone[0] = '\0';
	if (item != NULL && zone_of_node(item, ret_zone) != 0) {
		return BLX_ENOMEM;
	}
	item = ret_zone[0] == '\0' ? blx__tree_child(tree, BLX__ZONES_DIR, name) : NULL;
	len = item != NULL ? trimmed(blx__item_value(item), item->value_len) : 0;
	if (len > 0 && is_zone((const char *)blx__item_value(item), len)) {
		memcpy(ret_zone, blx__item_value(item), len);
		ret_zone[len] = '\0';
	}
	return 0;
}

/* ---- preferences ---------------------------------------------------------------- */

bool blx__preference_name_is(const char *name, size_t len)
{
	unsigned group = 0;
	size_t i;

	if (len < PREFER_LEN || memcmp(name, PREFER, PREFER_LEN) != 0) {
		return false;
	}
	if (len == PREFER_LEN) {
		return true;
	}
	for (i = PREFER_LEN + 1; i < len; i++) {
		bool has_leading_zero = group == 0 && i > PREFER_LEN + 1;

		if (name[i] < '0' || name[i] > '9' || has_leading_zero ||
			group >= BLX__GROUPS_MAX) {
			return false;
		}
		group = group * 10 + (unsigned)(name[i] - '0');
	}
	return name[PREFER_LEN] == '.' && len > PREFER_LEN + 1 && group < BLX__GROUPS_MAX;
}

/* Returns the length of the entry that begins at the offset. */
static size_t entry_len(const struct blx__preference *preference, size_t at)
{
	const char *comma = memchr(preference->text + at, ',', preference->len - at);

	return comma != NULL ? (size_t)(comma - preference->text) - at : preference->len - at;
}

int blx__preference_check(const void *value, size_t len, blx_error *error)
{
	struct blx__preference preference = {.text = value, .len = trimmed(value, len)};
	unsigned count = 0;
	size_t at;

	for (at = 0; preference.len > 0 && at <= preference.len;
		at += entry_len(&preference, at) + 1) {
		if (++count > BLX__PREFERENCE_MAX ||
			!is_zone(preference.text + at, entry_len(&preference, at))) {
			return blx__error_set(error, BLX_EINVAL,
				"/:config/" PREFER ": must be up to %d zones or regions, with "
				"commas and no spaces between them (example: eu/a,eu,us)",
				BLX__PREFERENCE_MAX);
		}
	}
	return 0;
}

bool blx__preference_exists(const struct blx__tree *tree)
{
	struct blx__cursor cursor;

	return blx__item_begins(
		blx__cursor_seek(&cursor, tree, (const uint8_t *)PREFER_KEY, PREFER_KEY_LEN),
		PREFER_KEY, PREFER_KEY_LEN);
}

struct blx__preference blx__preference_of(const struct blx__tree *tree, unsigned group)
{
	char key[PREFER_KEY_LEN + 16] = PREFER_KEY;
	size_t len = (size_t)snprintf(key + PREFER_KEY_LEN, 16, ".%u", group);
	const struct blx__item *item =
		blx__tree_get(tree, (const uint8_t *)key, PREFER_KEY_LEN + len);

	if (item == NULL) {
		item = blx__tree_get(tree, (const uint8_t *)key, PREFER_KEY_LEN);
	}
	if (item == NULL ||
		blx__preference_check(blx__item_value(item), item->value_len, NULL) != 0) {
		return (struct blx__preference){.text = ""};
	}
	return (struct blx__preference){.text = (const char *)blx__item_value(item),
		.len = trimmed(blx__item_value(item), item->value_len)};
}

unsigned blx__preference_rank(const struct blx__preference *preference, const char *zone)
{
	unsigned rank = 0;
	size_t at = 0;

	while (at < preference->len) {
		size_t len = entry_len(preference, at);

		if (strncmp(zone, preference->text + at, len) == 0 &&
			(zone[len] == '\0' || zone[len] == '/')) {
			break;
		}
		at += len + 1;
		rank++;
	}
	return rank;
}
