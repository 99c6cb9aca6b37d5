/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/unit_of.h"

#include "core/base/mem.h"
#include "store/kv/path.h"
#include "store/record/table/fields.h"
#include "store/record/service/on_node.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char dir[] = ":services";
#define DIR_LEN           (sizeof dir - 1)

#define NUMBER_DIGITS_MAX 9 /* these fit into 32 bits */

void blx__unit_of(
	const char *name, const struct blx__service *service, char ret_unit[BLX_UNIT_NAME_SIZE])
{
	if (service->unit[0] != '\0') {
		(void)snprintf(ret_unit, BLX_UNIT_NAME_SIZE, "%s", service->unit);
	} else {
		(void)snprintf(ret_unit, BLX_UNIT_NAME_SIZE, "%s.service", name);
	}
}

unsigned long blx__unit_family(const char *unit, char ret_family[BLX_UNIT_NAME_SIZE])
{
	const char *suffix = strrchr(unit, '.');
	const char *number = suffix;

	while (number != NULL && number > unit && number[-1] >= '0' && number[-1] <= '9') {
		number--;
	}
	if (number == suffix || number == unit || number[0] == '0' ||
		suffix - number > NUMBER_DIGITS_MAX || (number[-1] != '@' && number[-1] != '.')) {
		(void)snprintf(ret_family, BLX_UNIT_NAME_SIZE, "%s", unit);
		return 0;
	}
	(void)snprintf(
		ret_family, BLX_UNIT_NAME_SIZE, "%.*s%s", (int)(number - unit), unit, suffix);
	return strtoul(number, NULL, 10);
}

static const char *plain(const char *manager)
{
	return strcmp(manager, "system") == 0 ? "" : manager;
}

bool blx__vm_of_unit(const char *unit, char ret_name[BLX_NAME_SIZE])
{
	size_t skip = strlen(BLX__VM_UNIT_PREFIX);
	const char *dot = strrchr(unit, '.');

	if (strncmp(unit, BLX__VM_UNIT_PREFIX, skip) != 0 || dot == NULL || dot == unit + skip ||
		strcmp(dot, ".service") != 0 || (size_t)(dot - unit) - skip >= BLX_NAME_SIZE) {
		return false;
	}
	(void)snprintf(ret_name, BLX_NAME_SIZE, "%.*s", (int)(dot - unit - (int)skip), unit + skip);
	return true;
}

bool blx__manager_is(const char *a, const char *b)
{
	return strcmp(plain(a), plain(b)) == 0;
}

bool blx__manager_may_be(const char *a, const char *b)
{
	return blx__manager_is(a, b) || strcmp(a, "user") == 0 || strcmp(b, "user") == 0;
}

/* Skips decoding a record that cannot have the unit. */
static bool may_be(const struct blx__item *item, const char *name, const char *unit)
{
	size_t len = strlen(name);

	return blx__record_may_name(item, unit) ||
	       (strncmp(unit, name, len) == 0 && strcmp(unit + len, ".service") == 0);
}

/* Returns 0 if the item's service has the unit, BLX_ENOENT, or BLX_ENOMEM. */
static int is_it(const struct blx__item *item, const char *name, const char *manager,
	const char *unit, bool (*same)(const char *a, const char *b))
{
	BLX__CLEANUP_FREE struct blx__service *service = blx__malloc(sizeof *service);
	char own[BLX_UNIT_NAME_SIZE];
	bool is;
	int rv = service == NULL ? BLX_ENOMEM
				 : blx__record_decode(blx__record_of(BLX_RECORD_SERVICE),
					   blx__item_value(item), item->value_len, service, NULL);

	if (rv != 0) {
		return rv == BLX_ENOMEM ? rv : BLX_ENOENT;
	}
	blx__unit_of(name, service, own);
	is = strcmp(own, unit) == 0 && same(service->manager, manager);
	blx__free(service->extra);
	return is ? 0 : BLX_ENOENT;
}

int blx__unit_holder(const struct blx__tree *tree, const char *manager, const char *unit,
	bool (*same)(const char *a, const char *b), const struct blx__item *but,
	char ret_name[BLX_NAME_SIZE])
{
	struct blx__cursor cursor;
	struct blx__item *item = blx__cursor_seek(&cursor, tree, (const uint8_t *)dir, DIR_LEN);
	uint64_t oldest = UINT64_MAX;
	char name[BLX__PATH_TEXT_SIZE];
	const uint8_t *own;
	size_t own_len;
	int rv = BLX_ENOENT;

	for (; rv != BLX_ENOMEM && blx__item_begins(item, dir, DIR_LEN);
		item = blx__cursor_next(&cursor)) {
		bool self = but != NULL && item->key_len == but->key_len &&
			    memcmp(blx__item_key(item), blx__item_key(but), but->key_len) == 0;

		if (self || item->create_revision >= oldest ||
			blx__record_kind_of_key(blx__item_key(item), item->key_len, &own,
				&own_len) != BLX_RECORD_SERVICE ||
			blx__path_format_name(own, own_len, name) >= BLX_NAME_SIZE ||
			!may_be(item, name, unit)) {
			continue;
		}
		rv = is_it(item, name, manager, unit, same);
		if (rv == 0) {
			oldest = item->create_revision;
			memcpy(ret_name, name, strlen(name) + 1);
		}
	}
	return rv == BLX_ENOMEM ? rv : oldest != UINT64_MAX ? 0 : BLX_ENOENT;
}
