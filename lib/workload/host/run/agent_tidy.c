/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Has the host remove what a unit leaves behind (BLX__UNIT_TIDY), once no service needs it there:
 * decrypted secrets and other inputs, its token, and its failed state. A stop cannot do that, since
 * a unit that has failed gets none. The units are noted apart from the entries, which end with
 * their records, and may change their units.
 */
#include "workload/host/run/agent_impl.h"

#include "core/base/assert.h"
#include "core/base/backoff.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "store/record/service/unit_of.h"

#include <stdio.h>
#include <string.h>

#define SCAN_NS      (200 * BLX__NS_PER_MS)
#define TIMEOUT_MS   10000
#define RETRY_MIN_MS 500
#define RETRY_MAX_MS 30000

/* More calls at once would delay starts and stops. */
#define CALLS_MAX 32

/* A unit that this host was given, in this run or an earlier one. */
struct used_unit {
	struct blx__list link;
	struct blx__table_link by_unit;
	struct blx__agent *agent; /* borrowed */
	struct blx__unit_call call;
	bool is_calling;
	bool is_used_again; /* since that call began */
	uint32_t retry_ms;
	uint64_t due_ns;
	char manager[BLX__MANAGER_SIZE];
	char unit[BLX_UNIT_NAME_SIZE];
};

static void used_destroy(struct used_unit *used)
{
	PRE(!used->is_calling);

	blx__table_remove(&used->agent->tidy.by_unit, &used->by_unit);
	blx__list_remove(&used->link);
	blx__free(used);
}

static struct used_unit *used_find(
	const struct blx__agent *agent, const char *manager, const char *unit, uint64_t hash)
{
	struct blx__table_link *at = blx__table_find(&agent->tidy.by_unit, hash);

	for (; at != NULL; at = blx__table_find_next(at)) {
		struct used_unit *used = blx__container_of(at, struct used_unit, by_unit);

		if (strcmp(used->unit, unit) == 0 && strcmp(used->manager, manager) == 0) {
			return used;
		}
	}
	return NULL;
}

/* Without memory, the next member finds the unit. */
void blx__agent_tidy_note(struct blx__agent *agent, const char *manager, const char *unit)
{
	struct used_unit *used;
	uint64_t hash;

	if (agent->units->ops->tidy == NULL) {
		return;
	}
	hash = blx__table_hash(unit, strlen(unit));
	used = used_find(agent, manager, unit, hash);
	if (used == NULL) {
		used = blx__calloc(1, sizeof *used);
		if (used == NULL ||
			blx__table_add(&agent->tidy.by_unit, &used->by_unit, hash) != 0) {
			blx__free(used);
			return;
		}
		used->agent = agent;
		(void)snprintf(used->manager, sizeof used->manager, "%s", manager);
		(void)snprintf(used->unit, sizeof used->unit, "%s", unit);
		blx__list_init(&used->link);
		blx__list_push_back(&agent->tidy.units, &used->link);
	}
	used->is_used_again = true;
	used->retry_ms = RETRY_MIN_MS;
	used->due_ns = 0;
}

/* The failed state is the only source of a run's outcome. The leader wants the run's service to
 * run until the outcome is reported, or until the leader itself ends the run. */
static bool entry_needs_unit(const struct blx__agent_entry *entry)
{
	const struct blx__agent_wish *wish = &entry->wish;
	bool is_told = wish->seen == BLX_SERVICE_STOPPED || wish->seen == BLX_SERVICE_FAILED;

	if (entry->loser) {
		return false;
	}
	return (wish->owned && wish->wanted == BLX_SERVICE_RUNNING) || wish->receiving ||
	       (wish->here && !is_told) || entry->stray || entry->is_doubted || entry->is_held ||
	       blx__agent_is_busy(entry) || (entry->watching && !blx__agent_is_down(entry)) ||
	       (entry->refused.code == 0 && !entry->driver->is_tidy(entry));
}

static bool used_is_needed(const struct used_unit *used)
{
	struct blx__table_link *at =
		blx__table_find(&used->agent->index.by_unit, used->by_unit.hash);

	for (; at != NULL; at = blx__table_find_next(at)) {
		const struct blx__agent_entry *entry =
			blx__container_of(at, struct blx__agent_entry, by_unit);

		if (strcmp(entry->unit, used->unit) == 0 &&
			blx__manager_may_be(entry->manager, used->manager) &&
			entry_needs_unit(entry)) {
			return true;
		}
	}
	return false;
}

static void on_tidied(struct blx__unit_call *call, const blx_error *error)
{
	struct used_unit *used = call->data;
	struct blx__agent *agent = used->agent;

	INVARIANT(used->is_calling && agent->under_way > 0 && agent->tidy.calls > 0);
	used->is_calling = false;
	agent->under_way--;
	agent->tidy.calls--;
	if (error->code != 0 && error->code != BLX_EINVAL) {
		blx__log(BLX__LOG_DEBUG, "agent", "%s: %s", agent->node, error->message);
		used->due_ns = agent->ops->mono_ns(agent->data) +
			       blx__backoff_next(&used->retry_ms, RETRY_MAX_MS) * BLX__NS_PER_MS;
	} else if (!used->is_used_again) {
		used_destroy(used);
	}
}

/* May destroy it. */
static void used_tidy(struct used_unit *used)
{
	struct blx__agent *agent = used->agent;

	used->call = (struct blx__unit_call){.verb = BLX__UNIT_TIDY,
		.manager = used->manager,
		.unit = used->unit,
		.timeout_ms = TIMEOUT_MS,
		.done = on_tidied,
		.data = used};
	used->is_calling = true;
	used->is_used_again = false;
	agent->under_way++;
	agent->tidy.calls++;
	if (!agent->units->ops->tidy(agent->units, &used->call)) {
		on_tidied(&used->call, &(blx_error)BLX_ERROR_INIT);
	}
}

void blx__agent_tidy(struct blx__agent *agent)
{
	struct blx__list *at;
	struct blx__list *tmp;
	uint64_t now;

	/* Otherwise a service that needs its unit may have no entry. */
	if (blx__list_empty(&agent->tidy.units) || !agent->found || agent->lacks_own ||
		agent->shards.has_doubts) {
		return;
	}
	now = agent->ops->mono_ns(agent->data);
	if (now < agent->tidy.scan_ns) {
		return;
	}
	agent->tidy.scan_ns = now + SCAN_NS;
	blx__list_foreach_safe (at, tmp, &agent->tidy.units) {
		struct used_unit *used = blx__container_of(at, struct used_unit, link);

		if (agent->tidy.calls < CALLS_MAX && !used->is_calling && now >= used->due_ns &&
			!used_is_needed(used)) {
			used_tidy(used);
		}
	}
}

void blx__agent_tidy_finish(struct blx__agent *agent)
{
	while (!blx__list_empty(&agent->tidy.units)) {
		used_destroy(blx__container_of(agent->tidy.units.next, struct used_unit, link));
	}
	blx__table_finish(&agent->tidy.by_unit);
}
