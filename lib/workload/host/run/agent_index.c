/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the agent's entries, and decides which of them a pass visits.
 *
 * In a large cluster, most entries only gate or observe the unit of another host's service. While
 * that unit is down, neither time nor the host lease can make such an entry need a step. The entry
 * is then dormant, until its record or its unit changes. All other entries are awake.
 */
#include "workload/host/run/agent_impl.h"

#include "core/base/array.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/kv/path.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void blx__agent_index_init(struct blx__agent_index *index)
{
	*index = (struct blx__agent_index){.is_sorted = true};
	blx__list_init(&index->gating);
	blx__list_init(&index->observing);
}

void blx__agent_index_finish(struct blx__agent_index *index)
{
	blx__table_finish(&index->by_key);
	blx__table_finish(&index->by_unit);
	blx__free(index->awake);
}

static void append_awake(struct blx__agent_index *index, struct blx__agent_entry *entry)
{
	INVARIANT(index->awake_count < index->awake_cap);
	index->awake[index->awake_count++] = entry;
	index->is_sorted = false;
}

/* Makes all allocations, so that neither waking an entry nor naming its unit can fail. */
bool blx__agent_index_add(struct blx__agent_entry *entry)
{
	struct blx__agent_index *index = &entry->agent->index;
	uint64_t hash = blx__table_hash(entry->key, entry->key_len);

	if (!BLX__ARRAY_RESERVE(index->awake, index->by_key.count, index->awake_cap, 16) ||
		blx__table_add(&index->by_key, &entry->by_key, hash) != 0) {
		return false;
	}
	if (blx__table_add(&index->by_unit, &entry->by_unit, hash) != 0) {
		blx__table_remove(&index->by_key, &entry->by_key);
		return false;
	}
	blx__list_init(&entry->dormant);
	append_awake(index, entry);
	return true;
}

void blx__agent_index_remove(struct blx__agent_entry *entry)
{
	blx__table_remove(&entry->agent->index.by_key, &entry->by_key);
	blx__table_remove(&entry->agent->index.by_unit, &entry->by_unit);
	blx__list_remove(&entry->dormant);
}

struct blx__agent_entry *blx__agent_find(
	const struct blx__agent *agent, const uint8_t *key, size_t key_len)
{
	struct blx__table_link *at =
		blx__table_find(&agent->index.by_key, blx__table_hash(key, key_len));

	for (; at != NULL; at = blx__table_find_next(at)) {
		struct blx__agent_entry *entry =
			blx__container_of(at, struct blx__agent_entry, by_key);

		if (entry->key_len == key_len && memcmp(entry->key, key, key_len) == 0) {
			return entry;
		}
	}
	return NULL;
}

/* ---- entries that may name the same unit are all awake ---------------------------- */

static bool has_rival(const struct blx__agent_entry *entry)
{
	return blx__table_find_next(
		       blx__table_find(&entry->agent->index.by_unit, entry->by_unit.hash)) != NULL;
}

void blx__agent_set_unit(struct blx__agent_entry *entry, const char *manager, const char *unit)
{
	struct blx__table *by_unit = &entry->agent->index.by_unit;
	struct blx__table_link *rival;
	uint64_t hash;
	int rv;

	(void)snprintf(entry->unit, sizeof entry->unit, "%s", unit);
	(void)snprintf(entry->manager, sizeof entry->manager, "%s", manager);
	hash = blx__table_hash(entry->unit, strlen(entry->unit));
	blx__table_remove(by_unit, &entry->by_unit);
	rival = blx__table_find(by_unit, hash);
	if (rival != NULL) { /* several rivals are awake already */
		blx__agent_wake(blx__container_of(rival, struct blx__agent_entry, by_unit));
	}
	rv = blx__table_add(by_unit, &entry->by_unit, hash);
	POST(rv == 0);
}

/* ---- awake and dormant ------------------------------------------------------------ */

void blx__agent_wake(struct blx__agent_entry *entry)
{
	if (!blx__list_empty(&entry->dormant)) {
		blx__list_remove(&entry->dormant);
		append_awake(&entry->agent->index, entry);
	}
}

void blx__agent_wake_all(struct blx__agent *agent)
{
	struct blx__list *at;

	blx__list_foreach (at, &agent->entries) {
		blx__agent_wake(blx__container_of(at, struct blx__agent_entry, link));
	}
}

static bool record_asks_nothing(const struct blx__agent_entry *entry)
{
	return !blx__agent_is_own(&entry->wish) && entry->revision != 0 && !entry->is_doubted &&
	       entry->driver == &blx__driver_unit && entry->wish.job_state == BLX__JOB_NONE &&
	       !entry->inherited && !entry->asked;
}

static bool unit_is_at_rest(const struct blx__agent_entry *entry)
{
	return entry->watching && !entry->watch.is_probe && !entry->watches_former &&
	       entry->refused.code == 0 && !entry->has_no_manager && blx__agent_is_down(entry) &&
	       !has_rival(entry);
}

/* A step or a hold has yet to clear what an earlier run on this host has left. */
static bool has_leftovers(const struct blx__agent_entry *entry)
{
	return blx__agent_is_busy(entry) || entry->is_held || entry->may_be_held ||
	       entry->state.ran || entry->state.set_up != 0 || entry->started_with != 0 ||
	       entry->inputs.is_known || entry->check != NULL;
}

bool blx__agent_try_sleep(struct blx__agent_entry *entry)
{
	struct blx__agent_index *index = &entry->agent->index;

	if (!record_asks_nothing(entry) || has_leftovers(entry) || !unit_is_at_rest(entry)) {
		return false;
	}
	blx__list_push_back(entry->relevant ? &index->gating : &index->observing, &entry->dormant);
	return true;
}

static int compare_keys(const void *a, const void *b)
{
	const struct blx__agent_entry *left = *(struct blx__agent_entry *const *)a;
	const struct blx__agent_entry *right = *(struct blx__agent_entry *const *)b;

	return blx__key_compare(left->key, left->key_len, right->key, right->key_len);
}

/* If not all gates fit into a report, all hosts must confirm the same ones. So the order counts. */
struct blx__agent_entry *blx__agent_awake_at(struct blx__agent *agent, size_t position)
{
	struct blx__agent_index *index = &agent->index;

	if (position >= index->awake_count) {
		return NULL;
	}
	if (position == 0 && !index->is_sorted) {
		qsort(index->awake, index->awake_count, sizeof *index->awake, compare_keys);
		index->is_sorted = true;
	}
	return index->awake[position];
}
