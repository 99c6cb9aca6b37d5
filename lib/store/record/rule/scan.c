/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/rule/scan.h"

#include "core/base/mem.h"
#include "store/kv/path.h"
#include "store/record/table/fields.h"

#include <string.h>

/* Skips decoding most records. JSON can write a string differently only with a backslash. */
static bool may_have(const struct blx__item *item, const char *text, size_t len)
{
	const uint8_t *value = blx__item_value(item);

	return memmem(value, item->value_len, text, len) != NULL ||
	       memchr(value, '\\', item->value_len) != NULL;
}

static int test(const struct blx__item *item, blx__service_test *is, void *data,
	struct blx__service *service)
{
	int rv = blx__record_decode(blx__record_of(BLX_RECORD_SERVICE), blx__item_value(item),
		item->value_len, service, NULL);

	blx__free(service->extra);
	if (rv == BLX_ENOMEM) {
		return rv;
	}
	return rv == 0 && is(service, data) ? 0 : BLX_ENOENT;
}

int blx__services_scan(const struct blx__tree *tree, const char *text, size_t len,
	const struct blx__item *but, blx__service_test *is, void *data,
	char ret_name[BLX_NAME_SIZE])
{
	static const char dir[] = ":services"; /* the NUL separates the components */
	BLX__CLEANUP_FREE struct blx__service *service = blx__malloc(sizeof *service);
	struct blx__cursor cursor;
	struct blx__item *item = blx__cursor_seek(&cursor, tree, (const uint8_t *)dir, sizeof dir);
	int rv = service != NULL ? BLX_ENOENT : BLX_ENOMEM;
	char name[BLX__PATH_TEXT_SIZE];
	const uint8_t *own;
	size_t own_len;

	for (; rv == BLX_ENOENT && blx__item_begins(item, dir, sizeof dir);
		item = blx__cursor_next(&cursor)) {
		if (may_have(item, text, len) &&
			blx__key_compare(blx__item_key(item), item->key_len, blx__item_key(but),
				but->key_len) != 0 &&
			blx__record_kind_of_key(blx__item_key(item), item->key_len, &own,
				&own_len) == BLX_RECORD_SERVICE &&
			blx__path_format_name(own, own_len, name) < BLX_NAME_SIZE) {
			rv = test(item, is, data, service);
		}
	}
	if (rv == 0) {
		memcpy(ret_name, name, strlen(name) + 1);
	}
	return rv;
}
