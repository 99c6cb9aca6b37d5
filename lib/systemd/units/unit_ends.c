/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/unit_ends.h"

#include "core/base/assert.h"
#include "core/base/mem.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The fields are those of struct blx__unit_facts that the signals have. */
struct end {
	struct blx__list link;
	char result[32];
	struct blx__unit_exit main;
	uint64_t main_exited;
	uint64_t tried_at;
	uint64_t up_from;
	uint64_t up_to;
	bool unmet;
	char unit[];
};

struct blx__unit_ends {
	struct blx__list list; /* struct end, the oldest first; one for a unit at most */
	size_t count;          /* at most BLX__UNIT_ENDS_MAX */
	/* systemd signals a change in two halves: the properties of the service, and then those of
	 * the unit. status.id names the unit of the first half. */
	struct blx__unit_read change;
};

static struct end *end_find(const struct blx__unit_ends *ends, const char *unit)
{
	for (struct blx__list *at = ends->list.prev; at != &ends->list; at = at->prev) {
		struct end *end = blx__container_of(at, struct end, link);

		if (strcmp(end->unit, unit) == 0) {
			return end;
		}
	}
	return NULL;
}

static void end_remove(struct blx__unit_ends *ends, struct end *end)
{
	INVARIANT(ends->count > 0);

	blx__list_remove(&end->link);
	ends->count--;
	blx__free(end);
}

static void ends_shrink(struct blx__unit_ends *ends, size_t count)
{
	while (ends->count > count) {
		end_remove(ends, blx__container_of(ends->list.next, struct end, link));
	}
}

/* Without memory the end stays unknown. */
static void end_add(
	struct blx__unit_ends *ends, const char *unit, const struct blx__unit_facts *facts)
{
	size_t size = strlen(unit) + 1;
	struct end *end = blx__calloc(1, sizeof *end + size);

	if (end == NULL) {
		return;
	}
	memcpy(end->unit, unit, size);
	memcpy(end->result, facts->result, sizeof end->result);
	end->main = facts->main;
	end->main_exited = facts->main_exited;
	end->tried_at = facts->tried_at;
	end->up_from = facts->up_from;
	end->up_to = facts->up_to;
	end->unmet = facts->unmet;
	blx__list_init(&end->link);
	blx__list_push_back(&ends->list, &end->link);
	ends->count++;
	ends_shrink(ends, BLX__UNIT_ENDS_MAX);
}

static void ends_apply_change(struct blx__unit_ends *ends)
{
	const blx_unit_status *status = &ends->change.status;
	struct end *former = end_find(ends, status->id);

	if (!ends->change.facts.was_tried) {
		return; /* it was only loaded again, as for a stop */
	}
	if (former != NULL) {
		end_remove(ends, former);
	}
	if (status->active == BLX_UNIT_INACTIVE || status->active == BLX_UNIT_HAS_FAILED) {
		end_add(ends, status->id, &ends->change.facts);
	}
}

void blx__unit_ends_take(struct blx__unit_ends *ends, sd_bus_message *signal)
{
	const char *interface;
	char *unit = NULL;

	if (sd_bus_message_rewind(signal, 1) < 0 ||
		sd_bus_message_read(signal, "s", &interface) < 0 ||
		sd_bus_path_decode(sd_bus_message_get_path(signal), BLX__SD_PATH "/unit", &unit) <=
			0) {
		return;
	}
	if (strcmp(interface, BLX__SD_SERVICE) == 0) {
		ends->change = (struct blx__unit_read){0};
		if (blx__unit_read_changes(&ends->change, signal)) {
			(void)snprintf(
				ends->change.status.id, sizeof ends->change.status.id, "%s", unit);
		}
	} else if (strcmp(interface, BLX__SD_UNIT) == 0 &&
		   strcmp(ends->change.status.id, unit) == 0 &&
		   blx__unit_read_changes(&ends->change, signal)) {
		ends_apply_change(ends);
	}
	free(unit); /* allocated by libsystemd */
}

const struct blx__unit_ends *blx__unit_ends_for(
	const struct blx__unit_manager *manager, const char *unit)
{
	return manager->owner->holds_nothing || blx__once_is_set(blx__unit_once(manager, unit))
		       ? manager->ends
		       : NULL;
}

void blx__unit_ends_recall(
	const struct blx__unit_ends *ends, const char *unit, struct blx__unit_facts *facts)
{
	const struct end *end = end_find(ends, unit);

	PRE(!facts->was_tried);

	if (end == NULL) {
		memset(facts->result, 0, sizeof facts->result); /* a status is compared as memory */
		return;
	}
	memcpy(facts->result, end->result, sizeof facts->result);
	facts->main = end->main;
	facts->main_exited = end->main_exited;
	facts->was_tried = true;
	facts->is_recalled = true;
	facts->tried_at = end->tried_at;
	facts->up_from = end->up_from;
	facts->up_to = end->up_to;
	/* systemd counts an ExecCondition= among the conditions. */
	facts->unmet = end->unmet && strcmp(end->result, "exec-condition") != 0;
	if (facts->unmet) { /* the signal does not say which one */
		memcpy(facts->condition, facts->has_condition, sizeof facts->condition);
	}
}

struct blx__unit_ends *blx__unit_ends_create(void)
{
	struct blx__unit_ends *ends = blx__calloc(1, sizeof *ends);

	if (ends != NULL) {
		blx__list_init(&ends->list);
	}
	return ends;
}

void blx__unit_ends_clear(struct blx__unit_ends *ends)
{
	ends_shrink(ends, 0);
	ends->change.status.id[0] = '\0';
}

void blx__unit_ends_destroy(struct blx__unit_ends *ends)
{
	if (ends != NULL) {
		blx__unit_ends_clear(ends);
		blx__free(ends);
	}
}
