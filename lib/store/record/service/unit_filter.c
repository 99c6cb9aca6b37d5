/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/unit_filter.h"

#include "core/base/hash.h"
#include "core/base/mem.h"
#include "store/kv/path.h"
#include "store/record/table/fields.h"
#include "store/record/table/structs.h"
#include "store/record/deployment/deployment.h"
#include "store/record/service/data_index.h"
#include "store/record/service/unit_of.h"
#include "store/record/service/unit_user.h"

#include <string.h>

/* With 10^5 services, fewer than one answer in 1000 is wrong. */
#define BITS   (UINT64_C(1) << 23)
#define PROBES 4

/* A walk over fewer records is fast enough. */
#define RECORDS_MIN 256

static const char dir[] = ":services";

void blx__unit_filter_finish(struct blx__unit_filter *filter)
{
	blx__mark_finish(&filter->services);
	blx__mark_finish(&filter->deployments);
	blx__free(filter->bits);
	blx__data_index_destroy(filter->dirs);
	*filter = (struct blx__unit_filter){.bits = NULL};
}

/* The two kinds set different bits for one unit. */
enum user { SERVICE, DEPLOYMENT };

/* Returns whether all its bits were set before. The key is no secret: a collision only costs a
 * walk. */
static bool probe(struct blx__unit_filter *filter, enum user user, const char *unit, bool sets)
{
	static const struct blx__hash_key key;
	uint64_t hash = blx__hash(&key, unit, strlen(unit)) + user;
	bool was_set = true;
	unsigned i;

	for (i = 0; i < PROBES; i++) {
		uint64_t bit = (hash + i * (hash >> 32 | 1)) % BITS;

		was_set = was_set && (filter->bits[bit / 8] >> bit % 8 & 1) != 0;
		filter->bits[bit / 8] |= (uint8_t)((unsigned)sets << bit % 8);
	}
	filter->names += sets && !was_set;
	return was_set;
}

/* Adds the unit and its family. Returns whether the unit was there. */
static bool add(struct blx__unit_filter *filter, enum user user, const char *unit)
{
	char family[BLX_UNIT_NAME_SIZE];
	bool was_there = probe(filter, user, unit, true);

	if (blx__unit_family(unit, family) > 0) {
		(void)probe(filter, user, family, true);
	}
	return was_there;
}

static int add_decoded(
	struct blx__unit_filter *filter, const char *name, const struct blx__item *item)
{
	BLX__CLEANUP_FREE struct blx__service *service = blx__malloc(sizeof *service);
	int rv = service == NULL ? BLX_ENOMEM
				 : blx__record_decode(blx__record_of(BLX_RECORD_SERVICE),
					   blx__item_value(item), item->value_len, service, NULL);

	if (rv == 0) {
		(void)add(filter, SERVICE, service->unit);
		for (size_t i = 0; i < service->parts_count; i++) {
			(void)add(filter, SERVICE, service->parts[i]);
		}
		(void)blx__data_index_claim(filter->dirs, name, service);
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

		if (close != NULL && close - open <= BLX_UNIT_NAME_SIZE) {
			char unit[BLX_UNIT_NAME_SIZE];

			memcpy(unit, open + 1, (size_t)(close - open - 1));
			unit[close - open - 1] = '\0';
			(void)add(filter, SERVICE, unit);
		}
		at++;
	}
}

static int take_service(const struct blx__item *item, bool is_removed, void *data)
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
	len = strlen(name);
	(void)strcat(name, suffix);
	(void)add(data, SERVICE, name);
	name[len] = '\0';
	if (memchr(value, '\\', item->value_len) != NULL ||
		memmem(value, item->value_len, "\"path\"", strlen("\"path\"")) != NULL ||
		memmem(value, item->value_len, "\"parts\"", strlen("\"parts\"")) != NULL) {
		return add_decoded(data, name, item);
	}
	add_spelled(data, value, value + item->value_len);
	return 0;
}

static int take_deployment(const struct blx__item *item, bool is_removed, void *data)
{
	struct blx__unit_user user;
	int rv = !is_removed && blx__unit_user_identify(item, &user)
			 ? blx__unit_user_read(item, &user)
			 : BLX_ENOENT;

	if (rv == 0) {
		(void)add(data, DEPLOYMENT, user.unit);
	}
	return rv == BLX_ENOMEM ? rv : 0;
}

static void follow(struct blx__unit_filter *filter, const struct blx__tree *tree)
{
	uint64_t count = blx__tree_count_at(tree, (const uint8_t *)dir, sizeof dir - 1) +
			 blx__tree_count_at(tree, (const uint8_t *)BLX__DEPLOYMENTS_DIR,
				 sizeof BLX__DEPLOYMENTS_DIR - 1);
	bool is_new;

	/* A service has up to two names and its parts, and rarely families of its own. The others
	 * are of removed records. Its entries for data vary more. */
	if (count < RECORDS_MIN || filter->names > (4 + BLX__PARTS_MAX) * count ||
		(filter->dirs != NULL &&
			blx__data_index_count(filter->dirs) > 2 * (count + filter->dirs_built))) {
		blx__unit_filter_finish(filter);
	}
	if (count < RECORDS_MIN) {
		return;
	}
	is_new = filter->bits == NULL;
	if (is_new) {
		filter->bits = blx__calloc(1, BITS / 8);
		filter->dirs = blx__data_index_create();
	}
	if (filter->bits == NULL || filter->dirs == NULL ||
		blx__mark_move(&filter->services, tree, dir, take_service, filter) != 0 ||
		blx__mark_move(&filter->deployments, tree, BLX__DEPLOYMENTS_DIR, take_deployment,
			filter) != 0) {
		blx__unit_filter_finish(filter);
	} else if (is_new) {
		filter->dirs_built = blx__data_index_count(filter->dirs);
	}
}

/* Returns whether the filter can answer. */
static bool catch_up(struct blx__unit_filter *filter)
{
	if (filter->due != NULL) {
		follow(filter, filter->due);
		filter->due = NULL;
	}
	return filter->bits != NULL;
}

bool blx__unit_filter_claim(struct blx__unit_filter *filter, const char *unit)
{
	return !catch_up(filter) || add(filter, SERVICE, unit);
}

bool blx__unit_filter_claim_data(
	struct blx__unit_filter *filter, const char *name, const struct blx__service *service)
{
	return !catch_up(filter) || blx__data_index_claim(filter->dirs, name, service);
}

void blx__unit_filter_note_deployment(struct blx__unit_filter *filter, const char *unit)
{
	if (catch_up(filter)) {
		(void)add(filter, DEPLOYMENT, unit);
	}
}

bool blx__unit_filter_services_may_have(struct blx__unit_filter *filter, const char *unit)
{
	return !catch_up(filter) || probe(filter, SERVICE, unit, false);
}

bool blx__unit_filter_deployments_may_have(struct blx__unit_filter *filter, const char *unit)
{
	char family[BLX_UNIT_NAME_SIZE];

	return !catch_up(filter) || probe(filter, DEPLOYMENT, unit, false) ||
	       (blx__unit_family(unit, family) > 0 && probe(filter, DEPLOYMENT, family, false));
}
