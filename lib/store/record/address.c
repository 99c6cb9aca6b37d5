/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/address.h"

#include "core/base/mem.h"
#include "store/kv/path.h"
#include "store/record/fields.h"
#include "store/record/net.h"
#include "store/record/unit_of.h"

#include <string.h>

/* A field has only one text for each address. */
bool blx__address_is_same(const char *a, const char *b)
{
	size_t len = strcspn(a, "/");

	return len > 0 && len == strcspn(b, "/") && memcmp(a, b, len) == 0;
}

static bool is_unreachable(const char *address)
{
	static const char *const nets[] = {"127.0.0.0/8", "::1", "::ffff:0:0/96", "fe80::/10"};
	struct blx__net own;
	struct blx__net net;
	bool is = !blx__net_parse(address, &own);

	for (size_t i = 0; !is && i < sizeof nets / sizeof nets[0]; i++) {
		is = blx__net_parse(nets[i], &net) && blx__net_contains(&net, &own);
	}
	return is;
}

const char *blx__service_address_fault(const struct blx__service *service)
{
	if (service->address[0] == '\0') {
		return NULL;
	}
	if (service->shared) {
		return "a shared service cannot have a floating address, because two hosts may run "
		       "it";
	}
	if (!blx__manager_is(service->manager, "system")) {
		return "a floating address needs a unit of the system's service manager";
	}
	if (service->stop_timeout != 0 && service->stop_timeout < BLX__ADDRESS_STOP_MIN_MS) {
		return "a floating address needs a stop timeout of at least 2s, because the kernel "
		       "takes that long to expire it";
	}
	return is_unreachable(service->address)
		       ? "a floating address cannot be a loopback, link-local or IPv4-mapped one"
		       : NULL;
}

/* Skips decoding most records. JSON can write a string differently only with a backslash. */
static bool may_have(const struct blx__item *item, const char *address)
{
	const uint8_t *value = blx__item_value(item);

	return memmem(value, item->value_len, address, strcspn(address, "/")) != NULL ||
	       memchr(value, '\\', item->value_len) != NULL;
}

static int has_address(
	const struct blx__item *item, const char *address, struct blx__service *service)
{
	int rv = blx__record_decode(blx__record_of(BLX_RECORD_SERVICE), blx__item_value(item),
		item->value_len, service, NULL);

	blx__free(service->extra);
	if (rv == BLX_ENOMEM) {
		return rv;
	}
	return blx__address_is_same(address, service->address) ? 0 : BLX_ENOENT;
}

int blx__address_holder(const struct blx__tree *tree, const char *address,
	const struct blx__item *but, char ret_name[BLX_NAME_SIZE])
{
	static const char dir[] = ":services"; /* the NUL separates the components */
	BLX__CLEANUP_FREE struct blx__service *service = blx__malloc(sizeof *service);
	struct blx__cursor cursor;
	struct blx__item *item = blx__cursor_seek(&cursor, tree, (const uint8_t *)dir, sizeof dir);
	int rv = service != NULL ? BLX_ENOENT : BLX_ENOMEM;
	char name[BLX__PATH_TEXT_SIZE];
	const uint8_t *own;
	size_t len;

	for (; rv == BLX_ENOENT && blx__item_begins(item, dir, sizeof dir);
		item = blx__cursor_next(&cursor)) {
		if (may_have(item, address) &&
			blx__key_compare(blx__item_key(item), item->key_len, blx__item_key(but),
				but->key_len) != 0 &&
			blx__record_kind_of_key(blx__item_key(item), item->key_len, &own, &len) ==
				BLX_RECORD_SERVICE &&
			blx__path_format_name(own, len, name) < BLX_NAME_SIZE) {
			rv = has_address(item, address, service);
		}
	}
	if (rv == 0) {
		memcpy(ret_name, name, strlen(name) + 1);
	}
	return rv;
}
