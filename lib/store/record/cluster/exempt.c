/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/cluster/exempt.h"

#include "store/record/cluster/zone.h"

#include <string.h>

#define KEY ":config\0" BLX__EXEMPT_NAME

static size_t without_newline(const char *text, size_t len)
{
	return len > 0 && text[len - 1] == '\n' ? len - 1 : len;
}

static size_t entry_len(const char *text, size_t len)
{
	const char *comma = memchr(text, ',', len);

	return comma != NULL ? (size_t)(comma - text) : len;
}

int blx__exempt_check(const void *value, size_t len, blx_error *error)
{
	const char *text = value;
	size_t size;
	size_t at;

	len = without_newline(text, len);
	for (at = 0; len > 0 && at <= len; at += size + 1) {
		size = entry_len(text + at, len - at);
		/* Each name of a member is a valid zone, too. */
		if (size == 0 || blx__zone_check(text + at, size, NULL) != 0) {
			return blx__error_set(error, BLX_EINVAL,
				"/:config/" BLX__EXEMPT_NAME ": must be names of members, zones or "
				"regions with commas between them, like n4,us");
		}
	}
	return 0;
}

/* The name of a member has no "/", so it matches only as a whole. */
static bool covers(const char *entry, size_t len, const char *text)
{
	return strlen(text) >= len && memcmp(entry, text, len) == 0 &&
	       (text[len] == '\0' || text[len] == '/');
}

bool blx__exempt_has(const struct blx__tree *tree, const char *name, const char *zone)
{
	const struct blx__item *item = blx__tree_get(tree, (const uint8_t *)KEY, sizeof KEY - 1);
	const char *text = item != NULL ? (const char *)blx__item_value(item) : "";
	size_t len = item != NULL ? without_newline(text, item->value_len) : 0;
	size_t size;
	size_t at;

	if (item != NULL && blx__exempt_check(text, item->value_len, NULL) != 0) {
		return true;
	}
	for (at = 0; at < len; at += size + 1) {
		size = entry_len(text + at, len - at);
		if (covers(text + at, size, name) || covers(text + at, size, zone)) {
			return true;
		}
	}
	return false;
}
