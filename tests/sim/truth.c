/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The system's records in a run with sharded services, as the groups that hold them have last
 * changed them. No member has this tree, and nothing of the library's catalog is used for it.
 */
#include "groups.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "sim/world/memory.h"
#include "store/kv/path.h"
#include "store/machine/machine_impl.h"
#include "store/record/service/use.h"

#include <stdlib.h>
#include <string.h>

static const struct blx__item *of_system(const struct blx__item *item)
{
	return item != NULL && blx__key_is_system(blx__item_key(item), item->key_len) ? item : NULL;
}

/* The record is zeroed if there is no item. */
static void *decode(const struct blx__record *of, const struct blx__item *item)
{
	void *record = sim_alloc(of->size);

	if (item != NULL) {
		(void)blx__record_decode(of, blx__item_value(item), item->value_len, record, NULL);
	}
	return record;
}

/* The memory of an item goes when its member is killed. */
static struct blx__item *copy_of(const struct blx__item *item)
{
	struct blx__item *copy = blx__item_create(
		blx__item_key(item), item->key_len, blx__item_value(item), item->value_len);

	copy->create_revision = item->create_revision;
	copy->mod_revision = item->mod_revision;
	return copy;
}

static void see_service(struct sim_groups *groups, unsigned group, const struct blx__change *change)
{
	struct blx__service *old = decode(blx__record_of(BLX_RECORD_SERVICE), change->old_item);
	struct blx__service *new = decode(blx__record_of(BLX_RECORD_SERVICE), change->new_item);

	groups->counters[SIM_COUNT_OWNERS] += group != BLX__SYSTEM_GROUP && new->epoch > old->epoch;
	if (change->new_item != NULL && new->epoch != old->epoch &&
		(new->epoch < old->epoch ||
			(uint64_t) new->epoch > change->new_item->mod_revision) &&
		change->old_item != NULL &&
		change->old_item->create_revision == change->new_item->create_revision) {
		sim_fail(groups->cluster->world, "a token goes from %lld to %lld at revision %llu",
			(long long)old->epoch, (long long)new->epoch,
			(unsigned long long)change->new_item->mod_revision);
	}
	free(old);
	free(new);
}

static void see_node(struct sim_groups *groups, const struct blx__change *change)
{
	struct blx__host *old = decode(blx__record_of(BLX_RECORD_HOST), change->old_item);
	struct blx__host *new = decode(blx__record_of(BLX_RECORD_HOST), change->new_item);

	if (new->lease_epoch > old->lease_epoch) {
		groups->counters[SIM_COUNT_FENCES]++;
		sim_lag_fenced(groups, (char)blx__item_key(change->new_item)[sizeof ":nodes"]);
	}
	free(old);
	free(new);
}

static void see(struct sim_groups *groups, unsigned group, const struct blx__change *change)
{
	struct blx__item *item = change->new_item != NULL ? change->new_item : change->old_item;
	struct sim_checks *checks = &groups->cluster->checks;
	const uint8_t *name;
	size_t len;
	int kind = blx__record_kind_of_key(blx__item_key(item), item->key_len, &name, &len);
	bool found;

	if (kind == BLX_RECORD_SERVICE) {
		see_service(groups, group, change);
	} else if (kind == BLX_RECORD_HOST) {
		see_node(groups, change);
	}
	checks->on_change(change, checks->data);
	if (change->new_item == NULL) {
		INVARIANT(blx__tree_delete(&groups->records, blx__item_key(item), item->key_len,
				  &found) == 0);
	} else {
		INVARIANT(blx__tree_put(&groups->records, copy_of(item)) == 0);
	}
}

/* A part that was prepared before a freeze still changes the slot, until it has arrived. */
static bool has_newest(const struct sim_groups *groups, const struct blx__machine *machine,
	const struct blx__item *item)
{
	const struct blx__slot_move *move = &machine->holdings.move;
	enum blx__custody custody = blx__holdings_custody(
		&machine->holdings, machine->group, blx__item_key(item), item->key_len);

	return custody == BLX__CUSTODY_HELD ||
	       (custody == BLX__CUSTODY_FROZEN && move->from == machine->group &&
		       groups->moved[move->to] < move->id);
}

void sim_truth_see(struct sim_groups *groups, struct blx__machine *machine)
{
	struct sim_owner *owner;
	struct blx__tree *before;
	struct blx__cursor olds;
	struct blx__cursor news;
	struct blx__item *old;
	struct blx__item *new;

	if (!groups->cluster->plan->has_sharded_services) {
		return;
	}
	owner = sim_memory_enter(NULL);
	before = blx__tree_ref(groups->records);
	old = blx__cursor_seek(&olds, before, (const uint8_t *)":", 1);
	new = blx__cursor_seek(&news, machine->tree, (const uint8_t *)":", 1);
	while (old != NULL || of_system(new) != NULL) {
		int order = of_system(new) == NULL ? -1
			    : old == NULL          ? 1
					  : blx__key_compare(blx__item_key(old), old->key_len,
						    blx__item_key(new), new->key_len);
		const struct blx__item *item = order < 0 ? old : new;

		if ((order != 0 || old->mod_revision != new->mod_revision) &&
			has_newest(groups, machine, item)) {
			see(groups, machine->group,
				&(struct blx__change){.old_item = order <= 0 ? old : NULL,
					.new_item = order >= 0 ? new : NULL});
		}
		old = order <= 0 ? blx__cursor_next(&olds) : old;
		new = order >= 0 ? blx__cursor_next(&news) : new;
	}
	blx__tree_unref(before);
	(void)sim_memory_enter(owner);
}

static bool is_use_right(const struct blx__tree *records, bool is_sharded, const char *name)
{
	struct blx__key keys[2];
	struct blx__service *service;
	struct blx__service_use *stored;
	struct blx__service_use use = {.cpu = 0};
	bool is_right;

	(void)blx__key_child("", ":services", name, &keys[0], NULL);
	(void)blx__key_child("", BLX__USES_DIR, name, &keys[1], NULL);
	service = decode(blx__record_of(BLX_RECORD_SERVICE),
		blx__tree_get(records, keys[0].bytes, keys[0].len));
	stored = decode(&blx__use_record, blx__tree_get(records, keys[1].bytes, keys[1].len));
	if (is_sharded) {
		blx__use_of(name, service, &use);
	}
	is_right = blx__use_digest(&use) == blx__use_digest(stored);
	free(service);
	free(stored);
	return is_right;
}

bool sim_truth_done(const struct sim_groups *groups, char *ret_why, size_t size)
{
	static const uint8_t rule[] = ":shards\0services";
	const struct blx__tree *records = groups->records;
	bool is_sharded = blx__tree_get(records, rule, sizeof rule - 1) != NULL &&
			  groups->counters[SIM_COUNT_MOVES] > 0;
	struct blx__cursor cursor;
	const struct blx__item *item = blx__cursor_seek(&cursor, records, (const uint8_t *)":", 1);

	for (; item != NULL; item = blx__cursor_next(&cursor)) {
		char name[BLX__PATH_TEXT_SIZE];
		const uint8_t *own;
		size_t len;

		if (blx__use_key_is(blx__item_key(item), item->key_len, &own, &len) ||
			blx__record_kind_of_key(blx__item_key(item), item->key_len, &own, &len) ==
				BLX_RECORD_SERVICE) {
			(void)blx__path_format_name(own, len, name);
			if (!is_use_right(records, is_sharded, name)) {
				(void)snprintf(ret_why, size, "the use of %.60s is wrong", name);
				return false;
			}
		}
	}
	return true;
}
