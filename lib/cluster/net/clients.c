/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/net/clients.h"

#include "cluster/raft/names.h"
#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "store/machine/access/rights.h"
#include "store/record/table/fields.h"
#include "store/record/table/structs.h"
#include "store/request/pair.h"

#include <blixard/record.h>
#include <stdio.h>
#include <string.h>

/* One key of a client. */
struct pinned {
	struct blx__table_link link;
	struct known *owner;
	struct blx__pin pin;
};

struct known {
	struct blx__table_link link; /* by the name */
	struct blx__client_known is;
	unsigned count;
	struct pinned pins[BLX__CLIENT_PINS_MAX];
};

/* ---- the index ------------------------------------------------------------------------ */

static void known_destroy(struct blx__clients *clients, struct known *known)
{
	unsigned i;

	PRE(known->count <= BLX__CLIENT_PINS_MAX);

	for (i = 0; i < known->count; i++) {
		blx__table_remove(&clients->pins, &known->pins[i].link);
	}
	blx__table_remove(&clients->names, &known->link);
	blx__free(known);
}

static int pin_add(struct blx__clients *clients, struct known *known, const char *text)
{
	struct pinned *pinned = &known->pins[known->count];

	PRE(known->count < BLX__CLIENT_PINS_MAX);

	if (!blx__pin_parse(text, &pinned->pin)) {
		return 0; /* a record that an operator has put may have any text */
	}
	pinned->owner = known;
	if (blx__table_add(&clients->pins, &pinned->link,
		    blx__hash(&clients->hash_key, &pinned->pin, sizeof pinned->pin)) != 0) {
		return BLX_ENOMEM;
	}
	known->count++;
	return 0;
}

static int known_create(
	struct blx__clients *clients, const char *name, const struct blx__client_record *record)
{
	struct known *known = blx__calloc(1, sizeof *known);
	size_t i;
	int rv;

	if (known == NULL) {
		return BLX_ENOMEM;
	}
	(void)snprintf(known->is.name, sizeof known->is.name, "%s", name);
	known->is.is_trusted = record->trusted != 0;
	rv = blx__table_add(
		&clients->names, &known->link, blx__hash(&clients->hash_key, name, strlen(name)));
	if (rv != 0) {
		blx__free(known);
		return rv;
	}
	for (i = 0; i < record->pins_count && rv == 0; i++) {
		rv = pin_add(clients, known, record->pins[i]);
	}
	if (rv != 0) {
		known_destroy(clients, known);
	}
	return rv;
}

static struct known *known_find(const struct blx__clients *clients, const char *name)
{
	struct blx__table_link *link =
		blx__table_find(&clients->names, blx__hash(&clients->hash_key, name, strlen(name)));

	while (link != NULL &&
		strcmp(blx__container_of(link, struct known, link)->is.name, name) != 0) {
		link = blx__table_find_next(link);
	}
	return link != NULL ? blx__container_of(link, struct known, link) : NULL;
}

static void clear(struct blx__clients *clients)
{
	struct blx__table_link *link;
	size_t at = 0;

	while ((link = blx__table_first(&clients->names, &at)) != NULL) {
		known_destroy(clients, blx__container_of(link, struct known, link));
	}
	INVARIANT(clients->pins.count == 0);
}

void blx__clients_finish(struct blx__clients *clients)
{
	clear(clients);
	blx__table_finish(&clients->names);
	blx__table_finish(&clients->pins);
}

/* ---- the records ---------------------------------------------------------------------- */

/* Returns false if the key is not that of a client's record. */
static bool name_of(const struct blx__item *item, char ret_name[BLX__SUBJECT_NAME_SIZE])
{
	const uint8_t *name;
	size_t len;

	if (blx__record_kind_of_key(blx__item_key(item), item->key_len, &name, &len) !=
			BLX_RECORD_CLIENT ||
		len >= BLX__SUBJECT_NAME_SIZE) {
		return false;
	}
	memcpy(ret_name, name, len);
	ret_name[len] = '\0';
	return true;
}

/* Adds the client of a record. If memory runs out, the client cannot connect to this member until
 * its record changes. */
static void record_take(
	struct blx__clients *clients, const char *name, const struct blx__item *item)
{
	struct blx__client_record record;
	int rv = blx__record_decode(blx__record_of(BLX_RECORD_CLIENT), blx__item_value(item),
		item->value_len, &record, NULL);

	if (rv == 0) {
		rv = known_create(clients, name, &record);
		blx__free(record.extra);
	}
	if (rv != 0) {
		blx__log(BLX__LOG_ERROR, "clients", "%s cannot connect here: %s", name,
			blx_strerror(rv));
	}
}

static bool on_changed(void *data, uint64_t revision, const struct blx__machine_change *change)
{
	struct blx__clients *clients = data;
	const struct blx__item *item =
		change->new_item != NULL ? change->new_item : change->old_item;
	char name[BLX__SUBJECT_NAME_SIZE];
	bool is_client = name_of(item, name);
	struct known *known;

	(void)revision;
	if (is_client || blx__rights_concern(item) ||
		blx__item_begins(item, BLX__PAIRS_DIR, sizeof BLX__PAIRS_DIR)) {
		clients->changed = true;
		clients->written = true;
	}
	if (!is_client) {
		return true;
	}
	known = known_find(clients, name);
	if (known != NULL) {
		known_destroy(clients, known);
	}
	if (change->new_item != NULL) {
		record_take(clients, name, change->new_item);
	}
	return true;
}

static void on_committed(void *data, uint64_t revision, const struct blx__tree *tree)
{
	(void)data;
	(void)revision;
	(void)tree;
}

static void on_replaced(void *data, uint64_t revision, const struct blx__tree *tree)
{
	struct blx__clients *clients = data;
	const char *dir = blx__record_of(BLX_RECORD_CLIENT)->dir;
	size_t len = strlen(dir) + 1; /* the NUL separates the components */
	struct blx__cursor cursor;
	const struct blx__item *item = blx__cursor_seek(&cursor, tree, (const uint8_t *)dir, len);
	char name[BLX__SUBJECT_NAME_SIZE];

	(void)revision;
	clear(clients);
	for (; blx__item_begins(item, dir, len); item = blx__cursor_next(&cursor)) {
		if (name_of(item, name)) {
			record_take(clients, name, item);
		}
	}
	clients->changed = true;
}

void blx__clients_begin(struct blx__clients *clients, const struct blx__hash_key *hash_key,
	struct blx__machine *machine)
{
	struct blx__machine_observer observer = {.only_system = true,
		.changed = on_changed,
		.committed = on_committed,
		.replaced = on_replaced,
		.data = clients};

	*clients = (struct blx__clients){.hash_key = *hash_key};
	blx__machine_observe(machine, &observer);
}

/* ---- finding -------------------------------------------------------------------------- */

bool blx__clients_find_key(const struct blx__clients *clients, const struct blx__far_end *far_end,
	struct blx__client_known *ret_client)
{
	struct blx__table_link *link = blx__table_find(
		&clients->pins, blx__hash(&clients->hash_key, &far_end->pin, sizeof far_end->pin));

	for (; link != NULL; link = blx__table_find_next(link)) {
		const struct pinned *pinned = blx__container_of(link, struct pinned, link);

		if (blx__pin_equal(&pinned->pin, &far_end->pin)) {
			*ret_client = pinned->owner->is;
			return true;
		}
	}
	return false;
}

bool blx__clients_find_name(
	const struct blx__far_end *far_end, struct blx__client_known *ret_client)
{
	if (!blx__name_valid(far_end->name)) {
		return false;
	}
	/* No record exists for this client, so only access rules can admit it. */
	*ret_client = (struct blx__client_known){.is_trusted = false};
	memcpy(ret_client->name, far_end->name, sizeof ret_client->name);
	return true;
}
