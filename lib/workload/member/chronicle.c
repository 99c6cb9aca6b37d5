/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/member/chronicle.h"

#include "core/base/assert.h"
#include "core/base/log_event.h"
#include "store/machine/shard/catalog.h"
#include "cluster/net/identity.h"
#include "cluster/group/group.h"
#include "workload/leader/decide/told.h"

#include <string.h>

void blx__chronicle_init(struct blx__chronicle *chronicle, struct blx__group *group)
{
	memset(chronicle, 0, sizeof *chronicle);
	chronicle->group = group;
}

static struct blx__item *ref(struct blx__item *item)
{
	if (item != NULL) {
		blx__item_ref(item);
	}
	return item;
}

static void unref(struct blx__item *item)
{
	if (item != NULL) {
		blx__item_unref(item);
	}
}

static bool concerns(const struct blx__item *item)
{
	static const char *const dirs[] = {
		":services", ":nodes", ":migrations", ":jobs", ":deployments"};
	size_t i;

	for (i = 0; i < sizeof dirs / sizeof dirs[0]; i++) {
		if (blx__item_begins(item, dirs[i], strlen(dirs[i]))) {
			return true;
		}
	}
	return false;
}

/* Runs under the machine's lock, so it only collects the change. blx__chronicle_poll()
 * interprets it. */
static bool on_change(void *data, uint64_t revision, const struct blx__machine_change *change)
{
	struct blx__chronicle *chronicle = data;

	(void)revision;
	if (!blx__group_info(chronicle->group)->caught_up ||
		blx__group_info(chronicle->group)->catalog->is_old ||
		!concerns(change->new_item != NULL ? change->new_item : change->old_item)) {
		return true;
	}
	if (chronicle->count == BLX__CHRONICLE_MAX) {
		chronicle->changes.left_out++;
		return true;
	}
	INVARIANT(chronicle->count < BLX__CHRONICLE_MAX);
	chronicle->list[chronicle->count].old_item = ref(change->old_item);
	chronicle->list[chronicle->count].new_item = ref(change->new_item);
	chronicle->count++;
	return true;
}

static void on_committed(void *data, uint64_t revision, const struct blx__tree *tree)
{
	(void)data;
	(void)revision;
	(void)tree;
}

void blx__chronicle_begin(struct blx__chronicle *chronicle)
{
	struct blx__machine_observer observer = {.only_system = true,
		.changed = on_change,
		.committed = on_committed,
		.replaced = on_committed,
		.data = chronicle};

	blx__catalog_observe(blx__group_info(chronicle->group)->catalog, &observer);
}

/* Decoding both records costs too much for a line that would be left out. */
static bool skip_at_limit(struct blx__chronicle *chronicle)
{
	return chronicle->changes.told == BLX__LOG_LIMIT_LINES &&
	       !blx__log_limit_allows(&chronicle->changes, chronicle->group);
}

void blx__chronicle_poll(struct blx__chronicle *chronicle)
{
	const char *own = blx__group_own_name(chronicle->group);
	struct blx__told told;
	unsigned i;

	for (i = 0; i < chronicle->count; i++) {
		if (!skip_at_limit(chronicle) &&
			blx__told_change(
				chronicle->list[i].old_item, chronicle->list[i].new_item, &told) &&
			blx__log_limit_allows(&chronicle->changes, chronicle->group)) {
			blx__log_event(told.is_of_node
					       ? BLX__LOGGED(NODE, own, .peer = told.name)
					       : BLX__LOGGED(SERVICE, own, .service = told.name),
				"%s: %s", own, told.text);
		}
		unref(chronicle->list[i].old_item);
		unref(chronicle->list[i].new_item);
	}
	chronicle->count = 0;
}

void blx__chronicle_finish(struct blx__chronicle *chronicle)
{
	unsigned i;

	for (i = 0; i < chronicle->count; i++) {
		unref(chronicle->list[i].old_item);
		unref(chronicle->list[i].new_item);
	}
	chronicle->count = 0;
}
