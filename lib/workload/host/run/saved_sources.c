/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/run/saved_sources.h"

#include "core/base/assert.h"
#include "core/base/crc32c.h"
#include "core/base/list.h"
#include "core/base/mem.h"

#include <blixard/record.h>
#include <string.h>

#define FORMAT 1

struct item {
	struct blx__table_link link;
	char service[BLX_NAME_SIZE];
	size_t len;
	uint8_t data[];
};

static struct item *item_of(const struct blx__table_link *link)
{
	return blx__container_of(link, struct item, link);
}

static uint64_t hash_of(const char *service)
{
	return blx__table_hash(service, strlen(service));
}

static struct item *find(const struct blx__saved_sources *saved, const char *service)
{
	const struct blx__table_link *link = blx__table_find(&saved->by_service, hash_of(service));

	while (link != NULL && strcmp(item_of(link)->service, service) != 0) {
		link = blx__table_find_next(link);
	}
	return link != NULL ? item_of(link) : NULL;
}

void blx__saved_sources_finish(struct blx__saved_sources *saved)
{
	struct blx__table_link *link;
	size_t at = 0;

	while ((link = blx__table_first(&saved->by_service, &at)) != NULL) {
		blx__table_remove(&saved->by_service, link);
		blx__free(item_of(link));
	}
	blx__table_finish(&saved->by_service);
	*saved = (struct blx__saved_sources){.is_changed = false};
}

void blx__saved_sources_put(
	struct blx__saved_sources *saved, const char *service, const void *data, size_t len)
{
	struct item *item = find(saved, service);

	PRE(strlen(service) < BLX_NAME_SIZE);

	if (item == NULL ? len == 0 : item->len == len && memcmp(item->data, data, len) == 0) {
		return;
	}
	saved->is_changed = true;
	if (item != NULL) {
		blx__table_remove(&saved->by_service, &item->link);
		blx__free(item);
	}
	item = len > 0 ? blx__calloc(1, sizeof *item + len) : NULL;
	if (item == NULL) {
		return;
	}
	memcpy(item->service, service, strlen(service) + 1);
	memcpy(item->data, data, len);
	item->len = len;
	if (blx__table_add(&saved->by_service, &item->link, hash_of(service)) != 0) {
		blx__free(item);
	}
}

struct blx__reader blx__saved_sources_get(
	const struct blx__saved_sources *saved, const char *service)
{
	const struct item *item = find(saved, service);

	return item != NULL ? blx__reader_of(item->data, item->len) : blx__reader_of("", 0);
}

void blx__saved_sources_encode(struct blx__saved_sources *saved, int64_t boot, struct blx__buf *to)
{
	const struct blx__table_link *link;

	PRE(to->len == 0);

	if (saved->by_service.count > 0) {
		blx__put_u8(to, FORMAT);
		blx__put_u64(to, (uint64_t)boot);
		for (size_t at = 0; (link = blx__table_first(&saved->by_service, &at)) != NULL;
			at++) {
			for (; link != NULL; link = link->next) {
				blx__put_text(to, item_of(link)->service);
				blx__put_bytes(to, item_of(link)->data, item_of(link)->len);
			}
		}
		blx__put_u32(to, blx__crc32c(0, to->data, to->len));
	}
	saved->is_changed = !blx__buf_ok(to);
}

void blx__saved_sources_decode(
	struct blx__saved_sources *saved, int64_t boot, const void *data, size_t len)
{
	size_t body_len = len > sizeof(uint32_t) ? len - sizeof(uint32_t) : 0;
	struct blx__reader reader = blx__reader_of(data, body_len);
	bool is_valid =
		body_len > 0 &&
		blx__load_u32((const uint8_t *)data + body_len) == blx__crc32c(0, data, body_len) &&
		blx__get_u8(&reader) == FORMAT && blx__get_u64(&reader) == (uint64_t)boot;

	PRE(saved->by_service.count == 0);

	while (is_valid && !blx__reader_done(&reader)) {
		char service[BLX_NAME_SIZE];
		const uint8_t *bytes;
		size_t bytes_len;

		blx__get_text_into(&reader, service, sizeof service);
		bytes = blx__get_bytes(&reader, body_len, &bytes_len);
		is_valid = bytes != NULL;
		if (is_valid) {
			blx__saved_sources_put(saved, service, bytes, bytes_len);
		}
	}
	saved->is_changed = !is_valid;
}
