/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/unit_filter.h"

#include "core/base/hash.h"
#include "core/base/mem.h"
#include "store/kv/path.h"
#include "store/record/table/fields.h"
#include "store/record/table/structs.h"

#include <string.h>

/* With 10^5 services, fewer than one answer in 1000 is wrong. */
#define BITS   (UINT64_C(1) << 23)
#define PROBES 4

/* A walk over fewer services is fast enough. */
#define SERVICES_MIN 256

static const char dir[] = ":services";

void blx__unit_filter_finish(struct blx__unit_filter *filter)
{
	blx__mark_finish(&filter->mark);
	blx__free(filter->bits);
	*filter = (struct blx__unit_filter){.bits = NULL};
}

/* Returns whether all its bits were set before. The key is no secret: a collision only costs a
 * walk. */
static bool add(struct blx__unit_filter *filter, const void *unit, size_t len)
{
	static const struct blx__hash_key key;
	uint64_t hash = blx__hash(&key, unit, len);
	bool was_set = true;
	unsigned i;

	for (i = 0; i < PROBES; i++) {
		uint64_t bit = (hash + i * (hash >> 32 | 1)) % BITS;

		was_set = was_set && (filter->bits[bit / 8] >> bit % 8 & 1) != 0;
		filter->bits[bit / 8] |= (uint8_t)(1u << bit % 8);
	}
	filter->names += !was_set;
	return was_set;
}

static int add_decoded(struct blx__unit_filter *filter, const struct blx__item *item)
{
	BLX__CLEANUP_FREE struct blx__service *service = blx__malloc(sizeof *service);
	int rv = service == NULL ? BLX_ENOMEM
				 : blx__record_decode(blx__record_of(BLX_RECORD_SERVICE),
					   blx__item_value(item), item->value_len, service, NULL);

	if (rv == 0) {
		(void)add(filter, service->unit, strlen(service->unit));
		blx__free(service->extra);
	}
	return rv == BLX_ENOMEM ? rv : 0;
}

/* Adds the next text after each "unit". In JSON without a backslash, one of them is the field.
 * Decoding would take 20 times as long. */
static void add_spelled(struct blx__unit_filter *filter, const uint8_t *at, const uint8_t *end)
{
	static const char field[] = "\"unit\"";

	while ((at = memmem(at, (size_t)(end - at), field, sizeof field - 1)) != NULL) {
		const uint8_t *after = at + sizeof field - 1;
		const uint8_t *open = memchr(after, '"', (size_t)(end - after));
		const uint8_t *close =
			open != NULL ? memchr(open + 1, '"', (size_t)(end - open - 1)) : NULL;

		if (close != NULL) {
			(void)add(filter, open + 1, (size_t)(close - open - 1));
		}
		at++;
	}
}

static int take_item(const struct blx__item *item, bool is_removed, void *data)
{
	static const char suffix[] = ".service";
	const uint8_t *value = blx__item_value(item);
	char name[BLX__PATH_TEXT_SIZE + sizeof suffix];
	const uint8_t *own;
	size_t len;

	if (is_removed || blx__record_kind_of_key(blx__item_key(item), item->key_len, &own, &len) !=
				  BLX_RECORD_SERVICE) {
		return 0;
	}
	(void)blx__path_format_name(own, len, name);
	(void)strcat(name, suffix);
	(void)add(data, name, strlen(name));
	if (memchr(value, '\\', item->value_len) != NULL) {
		return add_decoded(data, item);
	}
	add_spelled(data, value, value + item->value_len);
	return 0;
}

static void follow(struct blx__unit_filter *filter, const struct blx__tree *tree)
{
	uint64_t count = blx__tree_count_at(tree, (const uint8_t *)dir, sizeof dir - 1);

	/* A service has up to two names. The others are of removed services. */
	if (count < SERVICES_MIN || filter->names > 4 * count) {
		blx__unit_filter_finish(filter);
	}
	if (count >= SERVICES_MIN && filter->bits == NULL) {
		filter->bits = blx__calloc(1, BITS / 8);
	}
	if (filter->bits != NULL &&
		blx__mark_move(&filter->mark, tree, dir, take_item, filter) != 0) {
		blx__unit_filter_finish(filter);
	}
}

bool blx__unit_filter_claim(struct blx__unit_filter *filter, const char *unit)
{
	if (filter->due != NULL) {
		follow(filter, filter->due);
		filter->due = NULL;
	}
	return filter->bits == NULL || add(filter, unit, strlen(unit));
}
