/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/offline/chores.h"

#include "cluster/offline/say.h"
#include "core/base/mem.h"
#include "store/record/cluster/pair_names.h"
#include "store/record/cluster/recover.h"
#include "store/record/cluster/zone.h"
#include "store/record/service/data.h"
#include "store/record/table/fields.h"

#include <string.h>

#define NAMES_SHOWN 8

static bool is_of_former_member(const struct blx__item *item, const struct blx__found_opts *found)
{
	const char *name = (const char *)blx__item_key(item) + sizeof BLX__ZONES_DIR;
	size_t len = item->key_len - sizeof BLX__ZONES_DIR;

	for (size_t i = 0; i < found->count; i++) {
		if (strlen(found->founders[i].name) == len &&
			memcmp(found->founders[i].name, name, len) == 0) {
			return false;
		}
	}
	return true;
}

static bool lacks_current_copy(const struct blx__item *item, const struct blx__found_opts *found)
{
	BLX__CLEANUP_FREE struct blx__service *service = blx__malloc(sizeof *service);
	struct blx__data_tie tie;

	if (service == NULL ||
		blx__record_decode(blx__record_of(BLX_RECORD_SERVICE), blx__item_value(item),
			blx__item_value_len(item), service, NULL) != 0) {
		return false;
	}
	tie = blx__data_tie_of(service);
	blx__free(service->extra);
	return tie.cause == BLX__TIE_CURRENT && tie.count == 0;
}

static bool is_awaited(const struct blx__item *item, const struct blx__found_opts *found)
{
	BLX__CLEANUP_FREE struct blx__host *node = blx__malloc(sizeof *node);

	if (node == NULL || !blx__restore_is_waiting(blx__image_tree(found->image)) ||
		blx__record_decode(blx__record_of(BLX_RECORD_HOST), blx__item_value(item),
			blx__item_value_len(item), node, NULL) != 0) {
		return false;
	}
	blx__free(node->extra);
	return node->member != 0 && !node->former_units_off;
}

static const struct chore {
	const char *dir;
	/* NULL: each item of dir needs the chore. */
	bool (*is_needed)(const struct blx__item *item, const struct blx__found_opts *found);
	const char *what;
	const char *advice;
} chores[] = {
	{":nodes", is_awaited, "Services wait until these hosts are members again",
		"For each that is off for good, run \"blixard node confirm-off NAME\". Before the\n"
		"    last one, switch off or join each host that was added after the backup, and\n"
		"    apply your current site file: it may declare data that the backup does not."},
	{":services", lacks_current_copy, "These services wait until you say where their data is",
		"When the hosts have joined, \"blixard status\" compares their copies."},
	{":clients", NULL,
		"Clients of other hosts must enroll again, because the members have new keys",
		"For each, delete its credentials file, and run \"blixard client rm NAME\",\n"
		"    \"blixard token create --role client --name NAME\" and \"blixard client "
		"enroll\"."},
	{BLX__PAIRS_DIR, NULL, "Paired clusters do not know the new one",
		"For each, run \"blixard region unpair ID\", and let it follow with a new "
		"\"blixard region "
		"token\"."},
	{BLX__ZONES_DIR, is_of_former_member,
		"The zones of former members stay, for new members of the same names",
		"\"blixard kv rm /:zones/NAME\" removes one."},
};

static void say_chore(const struct chore *chore, const struct blx__tree *tree,
	const struct blx__found_opts *found, struct blx__buf *buf)
{
	size_t dir_len = strlen(chore->dir) + 1; /* a NUL ends each component of a key */
	struct blx__cursor cursor;
	const struct blx__item *item =
		blx__cursor_seek(&cursor, tree, (const uint8_t *)chore->dir, dir_len);
	size_t count = 0;

	for (; blx__item_begins(item, chore->dir, dir_len); item = blx__cursor_next(&cursor)) {
		const char *name = (const char *)blx__item_key(item) + dir_len;
		size_t len = item->key_len - dir_len;

		if (chore->is_needed != NULL && !chore->is_needed(item, found)) {
			continue;
		}
		if (count == 0) {
			blx__say(buf, "  %s:", chore->what);
		}
		if (count++ < NAMES_SHOWN) {
			blx__say(buf, " %.*s", (int)len, name);
		}
	}
	if (count > NAMES_SHOWN) {
		blx__say(buf, " and %zu more", count - NAMES_SHOWN);
	}
	if (count > 0) {
		blx__say(buf, ".\n    %s\n", chore->advice);
	}
}

void blx__chores_say(
	const struct blx__image *image, const struct blx__found_opts *found, struct blx__buf *buf)
{
	struct blx__found_opts opts = *found;

	opts.image = image;
	for (size_t i = 0; i < sizeof chores / sizeof chores[0]; i++) {
		say_chore(&chores[i], blx__image_tree(image), &opts, buf);
	}
}
