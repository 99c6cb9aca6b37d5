/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/run/agent_impl.h"
#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "workload/leader/decide/scene/scene.h"
#include "store/record/service/unit_of.h"
#include "store/kv/path.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct blx__agent_entry *entry_of(struct blx__list *link)
{
	return blx__container_of(link, struct blx__agent_entry, link);
}

static bool is_unit(const struct blx__agent_entry *entry, const char *manager, const char *unit)
{
	return strcmp(entry->unit, unit) == 0 && blx__manager_is(entry->manager, manager);
}

/* ---- units without a record ------------------------------------------------------ */

/* A wish to stop the unit without a report. */
static struct blx__agent_wish no_wish(int64_t stop_ms)
{
	return (struct blx__agent_wish){
		.wanted = BLX_SERVICE_STOPPED, .epoch = 1, .stop_ms = stop_ms};
}

void blx__agent_entry_lost(struct blx__agent_entry *entry)
{
	blx__agent_wake(entry);
	if (entry->revision != 0) {
		entry->stray = (entry->relevant || entry->inherited) && entry->watching;
		entry->inherited = false;
		entry->wish = no_wish(entry->wish.stop_ms);
		entry->agent->hold_due = true;
		entry->agent->units_due = true;
	}
	entry->revision = 0;
	entry->relevant = false;
}

struct find {
	struct blx__agent *agent;
	const struct blx__tree *tree;
};

/* Leaves a unit to the service that names it. Returns the result of blx__unit_holder(). */
static int leave_to_holder(struct blx__agent *agent, const struct blx__tree *tree,
	const char *manager, const char *unit)
{
	char holder[BLX_NAME_SIZE];
	int rv = blx__unit_holder(tree, manager, unit, blx__manager_is, NULL, holder);

	if (rv == 0) {
		blx__agent_inherit(agent, tree, holder);
	}
	return rv;
}

static bool has_entry(struct blx__agent *agent, const char *manager, const char *unit)
{
	struct blx__list *at;

	for (at = agent->entries.next; at != &agent->entries; at = at->next) {
		if (is_unit(entry_of(at), manager, unit) &&
			(entry_of(at)->relevant || entry_of(at)->stray)) {
			return true;
		}
	}
	return false;
}

/* Returns false if there is no room for it. */
static bool add_stray(struct blx__agent *agent, const char *manager, const char *unit)
{
	/* No service has such a key. Strays sort before all services. */
	uint8_t key[] = {BLX__KEY_SEPARATOR, 0, 0, 0};
	struct blx__agent_entry *entry;

	agent->strays++;
	key[1] = (uint8_t)(agent->strays >> 16);
	key[2] = (uint8_t)(agent->strays >> 8);
	key[3] = (uint8_t)agent->strays;
	entry = blx__agent_entry_create(agent, key, sizeof key);
	if (entry == NULL) {
		return false;
	}
	if (agent->vm_driver != NULL && blx__vm_of_unit(unit, entry->service)) {
		entry->driver = agent->vm_driver;
	} else {
		(void)snprintf(entry->service, sizeof entry->service, "%.*s",
			(int)sizeof entry->service - 1, unit);
	}
	blx__agent_set_unit(entry, manager, unit);
	entry->wish = no_wish(BLX__STOP_TIMEOUT_MS);
	entry->stray = true;
	blx__agent_watch(entry);
	return true;
}

/* Until the search for strays, the records may be old ones, and that search finds the unit. */
void blx__agent_leave_unit(const struct blx__agent_entry *entry)
{
	struct blx__agent *agent = entry->agent;

	if (agent->found && (entry->was_used || entry->inherited) && !entry->loser &&
		entry->refused.code == 0 && !blx__agent_is_down(entry)) {
		agent->found = add_stray(agent, entry->manager, entry->unit);
	}
}

/* The hold of an earlier run may have allowed the unit when its status was read. */
static void note_used(struct blx__agent *agent, const char *manager, const char *unit)
{
	struct blx__table_link *at =
		blx__table_find(&agent->index.by_unit, blx__table_hash(unit, strlen(unit)));

	for (; at != NULL; at = blx__table_find_next(at)) {
		struct blx__agent_entry *entry =
			blx__container_of(at, struct blx__agent_entry, by_unit);

		if (is_unit(entry, manager, unit)) {
			blx__agent_wake(entry);
			entry->was_used = entry->may_be_held = true;
			agent->hold_due = true;
		}
	}
}

static void on_found(void *data, const char *manager, const char *unit)
{
	const struct find *find = data;
	struct blx__agent *agent = find->agent;

	if (strlen(unit) >= BLX_UNIT_NAME_SIZE || strlen(manager) >= BLX__MANAGER_SIZE) {
		return;
	}
	blx__agent_tidy_note(agent, manager, unit);
	if (!has_entry(agent, manager, unit) &&
		leave_to_holder(agent, find->tree, manager, unit) == BLX_ENOENT) {
		(void)add_stray(agent, manager, unit);
	}
	note_used(agent, manager, unit);
}

bool blx__agent_find_strays(struct blx__agent *agent, const struct blx__tree *tree)
{
	struct find find = {.agent = agent, .tree = tree};

	return agent->units->ops->found(agent->units, on_found, &find) == 0;
}

static bool has_stopped(const struct blx__agent_entry *entry)
{
	return blx__agent_is_down(entry) && !(entry->was_used && entry->may_be_held) &&
	       (entry->refused.code != 0 || (entry->driver->is_tidy(entry) && !entry->start.busy));
}

static void settle_strays(struct blx__agent *agent, const struct blx__tree *tree, bool due)
{
	struct blx__agent_entry *entry;

	blx__agent_foreach_awake (entry, agent) {
		if (!entry->loser && (!entry->watching || has_stopped(entry))) {
			entry->stray = false;
			entry->inherited = false;
		}
		if (entry->stray && due &&
			leave_to_holder(agent, tree, entry->manager, entry->unit) == 0) {
			entry->stray = false;
		}
	}
}

/* ---- units that several services name -------------------------------------------- */

/* The revisions of sharded services tell no age. The leaders let only one of them have the unit
 * (decide/uses.c), but this host may still see another one as it was before. That one keeps the
 * unit when the rule is removed. */
static int rank_of(const struct blx__agent_entry *entry)
{
	if (!entry->relevant && !entry->inherited && !entry->asked) {
		return 3; /* it only observes the unit */
	}
	if (entry->wish.is_copy && entry->wish.left) {
		return 1; /* it has ended only in its record, and a loser would count as stopped */
	}
	if (entry->wish.has_ended || entry->wish.epoch == 0) {
		return 2;
	}
	if (entry->wish.is_copy && !entry->wish.here) {
		return 2; /* it is pinned to another node */
	}
	if (!entry->agent->shards.is_sharded) {
		return 1;
	}
	/* It may also be stopping here. */
	return entry->wish.here && entry->wish.lease_epoch >= entry->agent->lease_epoch ? 0 : 1;
}

/* Sorts by unit, by rank, then by age. All hosts get the same order, unless services are sharded.
 */
static int by_unit(const void *a, const void *b)
{
	const struct blx__agent_entry *left = *(struct blx__agent_entry *const *)a;
	const struct blx__agent_entry *right = *(struct blx__agent_entry *const *)b;
	int order = strcmp(left->unit, right->unit);

	if (order == 0 && !blx__manager_is(left->manager, right->manager)) {
		order = strcmp(left->manager, right->manager);
	}
	if (order != 0) {
		return order;
	}
	if (rank_of(left) != rank_of(right)) {
		return rank_of(left) - rank_of(right);
	}
	if (left->created != right->created) {
		return left->created < right->created ? -1 : 1;
	}
	return blx__key_compare(left->key, left->key_len, right->key, right->key_len);
}

static void refuse(struct blx__agent_entry *entry, const struct blx__agent_entry *to)
{
	(void)blx__error_set(&entry->refused, BLX_ECONFLICT, "%.100s belongs to service %s",
		entry->unit, to->service);
}

/* Sets or clears the owner of the entry's unit. Returns false if the entry is busy; try again
 * later. */
static bool set_loser(struct blx__agent_entry *entry, const struct blx__agent_entry *to)
{
	struct blx__agent *agent = entry->agent;

	PRE(to != entry); /* then nobody would run the unit */

	if (entry->loser && to != NULL) {
		refuse(entry, to); /* a change of its record has cleared that */
	}
	if (entry->loser == (to != NULL)) {
		return true;
	}
	if (blx__agent_is_busy(entry)) {
		return false;
	}
	entry->loser = to != NULL;
	agent->hold_due = true;
	if (to == NULL) {
		blx__agent_watch(entry);
		return true;
	}
	if (entry->watching) {
		agent->units->ops->unwatch(agent->units, &entry->watch);
		entry->watching = false;
	}
	entry->known = false;
	refuse(entry, to);
	blx__log(entry->wish.is_copy && to->wish.is_copy ? BLX__LOG_DEBUG : BLX__LOG_WARN, "agent",
		"%s: %s: %s", agent->node, entry->service, entry->refused.message);
	return true;
}

/* Only the winner watches the unit, so it has to stop what a removed service has left. */
static void pass_inheritance(struct blx__agent_entry *loser, struct blx__agent_entry *winner)
{
	if (loser != winner && loser->inherited) {
		winner->inherited = !winner->wish.owned && !winner->wish.receiving;
		winner->was_used = winner->was_used || !winner->inherited;
		loser->inherited = false;
	}
}

static bool settle_losers(struct blx__agent *agent)
{
	struct blx__agent_entry **list = blx__calloc(agent->index.awake_count + 1, sizeof *list);
	struct blx__agent_entry *entry;
	size_t count = 0;
	size_t first = 0;
	bool all = list != NULL;
	size_t i;

	blx__agent_foreach_awake (entry, agent) {
		if (all && entry->revision != 0) {
			INVARIANT(count < agent->index.awake_count);
			list[count++] = entry;
		}
	}
	if (all && count > 1) {
		qsort(list, count, sizeof *list, by_unit);
	}
	agent->has_losers = false;
	for (i = 0; list != NULL && i < count; i++) {
		if (!is_unit(list[first], list[i]->manager, list[i]->unit)) {
			first = i;
		}
		agent->has_losers = agent->has_losers || first != i;
		pass_inheritance(list[i], list[first]);
		all = set_loser(list[i], first == i ? NULL : list[first]) && all;
	}
	blx__free(list);
	return all;
}

const struct blx__agent_entry *blx__agent_winner_of(const struct blx__agent_entry *loser)
{
	struct blx__agent_entry *entry;

	blx__agent_foreach_awake (entry, loser->agent) {
		if (!entry->loser && entry->revision != 0 &&
			is_unit(entry, loser->manager, loser->unit)) {
			return entry;
		}
	}
	return NULL;
}

void blx__agent_settle_units(struct blx__agent *agent, const struct blx__tree *tree)
{
	bool due = agent->units_due;

	settle_strays(agent, tree, due);
	if (due) {
		agent->units_due = !settle_losers(agent);
	}
}

/* ---- units of a cluster that is not the primary ---------------------------------- */

void blx__agent_stand_down(struct blx__agent *agent, bool stands_down)
{
	struct blx__list *at;

	if (agent->stands_down == stands_down) {
		return;
	}
	agent->stands_down = stands_down;
	agent->hold_due = true;
	for (at = agent->entries.next; stands_down && at != &agent->entries; at = at->next) {
		blx__agent_wish_stand_down(&entry_of(at)->wish);
	}
}

/* A unit with an invalid name never runs, and that of a loser has another entry. */
static bool may_run(const struct blx__agent_entry *entry)
{
	return (entry->relevant || entry->stray || entry->inherited || entry->state.set_up != 0) &&
	       !entry->loser && entry->refused.code != BLX_EINVAL && !blx__agent_is_down(entry);
}

void blx__agent_each_running(
	const struct blx__agent *agent, void (*cb)(void *data, const char *service), void *data)
{
	for (size_t i = 0; i < agent->index.awake_count; i++) {
		const struct blx__agent_entry *entry = agent->index.awake[i];

		if (!entry->wish.shared && blx__agent_is_answered(entry) && may_run(entry)) {
			cb(data, entry->service);
		}
	}
}

bool blx__agent_is_halted(const struct blx__agent *agent)
{
	struct blx__list *at;

	if (!agent->stands_down || !agent->found || !agent->held || agent->hold_due ||
		agent->holding || agent->lacks_own || agent->revision == 0) {
		return false;
	}
	for (at = agent->entries.next; at != &agent->entries; at = at->next) {
		if (blx__agent_is_busy(entry_of(at)) || may_run(entry_of(at))) {
			return false;
		}
	}
	return true;
}
