/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/run/stop_plans.h"

#include "core/base/assert.h"
#include "core/base/backoff.h"
#include "core/base/crc32c.h"
#include "core/base/log.h"
#include "core/base/mem.h"

#include <string.h>

/* In a burst of reloads, the next one may wait for 64 s. */
#define TIMEOUT_MS   90000
#define RETRY_MIN_MS 500
#define RETRY_MAX_MS 30000

/* The digest of the plan that asks for nothing. No digest is 0. */
#define EMPTY 1

/* A unit for which the manager has a plan, or is to get one. */
struct planned {
	struct blx__list link;
	struct blx__table_link by_unit;
	struct blx__agent *agent; /* borrowed */
	bool is_wanted;           /* in this pass */
	bool is_overtaken;        /* another plan was wanted during the call in flight */
	uint32_t told;            /* the digest of what the manager has; 0: unknown */
	uint32_t calling;         /* that of the call in flight; 0: none */
	uint32_t tried_ms;        /* the timeout in the last call that has ended */
	uint32_t retry_ms;
	uint64_t due_ns;
	struct blx__unit_call call;
	struct blx__unit_setup setup;
	const char **argv; /* owned, with its strings; of the call in flight */
	char service[BLX_NAME_SIZE];
	char manager[BLX__MANAGER_SIZE];
	char unit[BLX_UNIT_NAME_SIZE];
};

struct blx__agent_stops {
	struct blx__list units; /* owned */
	struct blx__table by_unit;
};

static void planned_destroy(struct planned *planned)
{
	PRE(planned->calling == 0);

	blx__table_remove(&planned->agent->stops->by_unit, &planned->by_unit);
	blx__list_remove(&planned->link);
	blx__free(planned);
}

/* NULL: out of memory. */
static struct planned *planned_of(const struct blx__agent_entry *entry)
{
	struct blx__agent_stops *stops = entry->agent->stops;
	uint64_t hash = blx__table_hash(entry->unit, strlen(entry->unit));
	struct blx__table_link *at = blx__table_find(&stops->by_unit, hash);
	struct planned *planned;

	for (; at != NULL; at = blx__table_find_next(at)) {
		planned = blx__container_of(at, struct planned, by_unit);
		if (strcmp(planned->unit, entry->unit) == 0 &&
			strcmp(planned->manager, entry->manager) == 0) {
			return planned;
		}
	}
	planned = blx__calloc(1, sizeof *planned);
	if (planned == NULL || blx__table_add(&stops->by_unit, &planned->by_unit, hash) != 0) {
		blx__free(planned);
		return NULL;
	}
	planned->agent = entry->agent;
	planned->retry_ms = RETRY_MIN_MS;
	memcpy(planned->service, entry->service, sizeof planned->service);
	memcpy(planned->manager, entry->manager, sizeof planned->manager);
	memcpy(planned->unit, entry->unit, sizeof planned->unit);
	blx__list_init(&planned->link);
	blx__list_push_back(&stops->units, &planned->link);
	return planned;
}

static uint32_t plan_digest(const struct blx__stop_plan *plan)
{
	uint32_t crc = blx__crc32c(0, &plan->timeout_ms, sizeof plan->timeout_ms);

	for (size_t i = 0; i < plan->later_count; i++) {
		crc = blx__crc32c(crc, plan->later[i], strlen(plan->later[i]) + 1);
	}
	return plan->timeout_ms == 0 && plan->later_count == 0 ? EMPTY : crc | 2;
}

/* Returns one block for blx__free(). NULL: out of memory. */
static const char **plan_copy_units(const struct blx__stop_plan *plan)
{
	size_t count = plan->later_count;
	const char **argv = blx__calloc(count + 1, sizeof *argv + BLX_UNIT_NAME_SIZE);

	for (size_t i = 0; argv != NULL && i < count; i++) {
		char *unit = (char *)(argv + count + 1) + i * BLX_UNIT_NAME_SIZE;

		argv[i] = memcpy(unit, plan->later[i], strlen(plan->later[i]) + 1);
	}
	return argv;
}

/* Another try would not change a refusal. */
static void planned_on_done(struct blx__unit_call *call, const blx_error *error)
{
	struct planned *planned = call->data;
	struct blx__agent *agent = planned->agent;
	bool is_final = error->code == 0 || error->code == BLX_EPERM || error->code == BLX_EINVAL;

	INVARIANT(planned->calling != 0 && agent->under_way > 0);

	if (error->code != 0 && !agent->ending) {
		blx__log(planned->retry_ms == RETRY_MIN_MS ? BLX__LOG_WARN : BLX__LOG_DEBUG,
			"agent", "%s: %s", agent->node, error->message);
	}
	if (is_final) {
		planned->retry_ms = RETRY_MIN_MS;
	} else {
		planned->due_ns =
			agent->ops->mono_ns(agent->data) +
			blx__backoff_next(&planned->retry_ms, RETRY_MAX_MS) * BLX__NS_PER_MS;
	}
	planned->told = is_final && !planned->is_overtaken ? planned->calling : 0;
	planned->is_overtaken = false;
	planned->tried_ms = planned->setup.stop_timeout_ms;
	planned->calling = 0;
	blx__free((void *)planned->argv);
	planned->argv = NULL;
	agent->under_way--;
	agent->ops->wake(agent->data);
}

/* During a shutdown the manager has its jobs already, and takes no new unit. */
static void planned_follow(struct planned *planned, const struct blx__stop_plan *plan)
{
	struct blx__agent *agent = planned->agent;
	uint32_t digest = plan_digest(plan);

	if (planned->calling != 0 && planned->calling != digest) {
		planned->is_overtaken = true; /* a new run takes the timeout away */
	}
	if (planned->calling != 0 || planned->told == digest || agent->shuts_down ||
		agent->ops->mono_ns(agent->data) < planned->due_ns ||
		(planned->argv = plan_copy_units(plan)) == NULL) {
		return;
	}
	planned->setup = (struct blx__unit_setup){.service = planned->service,
		.node = agent->node,
		.argv = plan->later_count > 0 ? planned->argv : NULL,
		.stop_timeout_ms = plan->timeout_ms};
	planned->call = (struct blx__unit_call){.verb = BLX__UNIT_PREPARE_STOP,
		.manager = planned->manager,
		.unit = planned->unit,
		.setup = &planned->setup,
		.timeout_ms = TIMEOUT_MS,
		.done = planned_on_done,
		.data = planned};
	planned->calling = digest;
	agent->under_way++;
	if (!agent->units->ops->prepare_stop(agent->units, &planned->call)) {
		planned_on_done(&planned->call, &(blx_error)BLX_ERROR_INIT);
		if (digest != EMPTY) { /* an old blixard-agentd may be replaced */
			planned->told = 0;
			planned->due_ns =
				agent->ops->mono_ns(agent->data) + RETRY_MAX_MS * BLX__NS_PER_MS;
		}
	}
}

bool blx__stop_plans_want(const struct blx__agent_entry *entry, const struct blx__stop_plan *plan)
{
	struct blx__agent *agent = entry->agent;
	struct planned *planned;

	if (agent->stops == NULL && agent->units->ops->prepare_stop != NULL &&
		(agent->stops = blx__calloc(1, sizeof *agent->stops)) != NULL) {
		blx__list_init(&agent->stops->units);
	}
	planned = agent->stops != NULL ? planned_of(entry) : NULL;
	if (planned == NULL) {
		return true;
	}
	planned->is_wanted = true;
	if (entry->status.active != BLX_UNIT_LOST) {
		planned_follow(planned, plan);
	}
	return plan->timeout_ms == 0 || planned->tried_ms == plan->timeout_ms || agent->shuts_down;
}

void blx__stop_plans_send(struct blx__agent *agent)
{
	static const struct blx__stop_plan empty = {.timeout_ms = 0};
	struct blx__list *at;
	struct blx__list *tmp;

	if (agent->stops == NULL) {
		return;
	}
	blx__list_foreach_safe (at, tmp, &agent->stops->units) {
		struct planned *planned = blx__container_of(at, struct planned, link);

		if (planned->is_wanted) {
			planned->is_wanted = false;
		} else if (planned->told == EMPTY && planned->calling == 0) {
			planned_destroy(planned);
		} else {
			planned_follow(planned, &empty);
		}
	}
}

void blx__stop_plans_finish(struct blx__agent *agent)
{
	if (agent->stops == NULL) {
		return;
	}
	while (!blx__list_empty(&agent->stops->units)) {
		planned_destroy(blx__container_of(agent->stops->units.next, struct planned, link));
	}
	blx__table_finish(&agent->stops->by_unit);
	blx__free(agent->stops);
	agent->stops = NULL;
}
