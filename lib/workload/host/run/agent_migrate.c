/* SPDX-License-Identifier: Apache-2.0 */
/* The answers of a host in the migrations that it has a part in. */
#include "workload/host/run/agent_impl.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/kv/path.h"
#include "store/record/table/fields.h"
#include "store/record/table/replace.h"

#include <string.h>

static const char migrations_dir[] = ":migrations"; /* the NUL separates the components */

static void write_migration(struct blx__agent *agent, const struct blx__item *item,
	const struct blx__migration *migration)
{
	struct blx__txn txn;

	PRE(agent->answering == 0);

	blx__txn_init(&txn);
	if (blx__record_replace(&txn, blx__record_of(BLX_RECORD_MIGRATION), migration,
		    blx__item_key(item), item->key_len, item->mod_revision) == 0 &&
		agent->ops->submit(&txn, agent->number + 1, agent->data)) {
		agent->number++;
		agent->under_way++;
		agent->answering = agent->number;
	}
	blx__txn_finish(&txn);
}

static bool has_part_in(const struct blx__agent *agent, const struct blx__migration *migration)
{
	return (migration->state == BLX_MIGRATION_PREPARING ||
		       migration->state == BLX_MIGRATION_COPYING ||
		       (migration->state == BLX_MIGRATION_STOPPING && migration->copy_disks) ||
		       migration->source_process[0] != '\0') &&
	       (blx__agent_is_node(agent, migration->to) ||
		       blx__agent_is_node(agent, migration->from));
}

static void migrate(struct blx__agent *agent, const struct blx__tree *tree,
	const struct blx__item *item, struct blx__migration *migration)
{
	struct blx__agent_entry *entry = NULL;
	char id[BLX__PATH_TEXT_SIZE];
	const uint8_t *name;
	size_t len;

	/* No rule checks a key further below the directory, so any client may have written it. */
	if (has_part_in(agent, migration) &&
		blx__record_kind_of_key(blx__item_key(item), item->key_len, &name, &len) ==
			BLX_RECORD_MIGRATION &&
		blx__path_format_name(name, len, id) < BLX_NAME_SIZE) {
		/* The leader ends migrations of unknown services. */
		entry = blx__agent_ask(agent, tree, migration->service);
	}
	if (entry == NULL || blx__agent_is_fenced(entry)) {
		return;
	}
	if (migration->copy_disks && entry->driver == &blx__driver_data
			? blx__agent_copy_data(entry, tree, id, migration)
			: entry->driver->migrate(entry, tree, id, migration)) {
		write_migration(agent, item, migration);
	}
}

void blx__agent_migrate(struct blx__agent *agent, const struct blx__tree *tree)
{
	struct blx__cursor cursor;
	struct blx__item *item;
	struct blx__migration migration;

	blx__agent_copies_sweep(agent, tree);
	if (agent->answering != 0 || !blx__agent_may_write(agent) ||
		!blx__agent_is_licensed(agent)) {
		return; /* without a lease this host could not run the service */
	}
	item = blx__cursor_seek(
		&cursor, tree, (const uint8_t *)migrations_dir, sizeof migrations_dir);
	for (; agent->answering == 0 &&
		blx__item_begins(item, migrations_dir, sizeof migrations_dir);
		item = blx__cursor_next(&cursor)) {
		if (blx__record_decode(blx__record_of(BLX_RECORD_MIGRATION), blx__item_value(item),
			    item->value_len, &migration, NULL) == 0) {
			migrate(agent, tree, item, &migration);
			blx__free(migration.extra);
		}
	}
}
