/* SPDX-License-Identifier: Apache-2.0 */
/* What the agent sees of the units: their watches, and what follows from a new state. */
#include "workload/host/run/agent_impl.h"

#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "store/record/service/command_escape.h"
#include "store/record/service/driver_name.h"
#include "store/record/table/names.h"
#include "store/record/table/words.h"
#include "workload/host/run/agent_record.h"
#include "workload/host/run/agent_user.h"

#include <stdio.h>
#include <string.h>

/* How long a refusal stands that was not known at once. */
#define REFUSED_NS UINT64_C(2000000000)

/* Refuses aliases, so that two services cannot control one unit under two names. */
static void check_name(struct blx__agent_entry *entry, const blx_unit_status *status)
{
	if (entry->watch.is_probe) {
		return; /* the host's list already refuses the unit */
	}
	entry->refused = (blx_error)BLX_ERROR_INIT;
	if (status->id[0] != '\0' && strcmp(status->id, entry->unit) != 0) {
		(void)blx__error_set(&entry->refused, BLX_EINVAL,
			"%s is another name of %.120s on this host; use that one", entry->unit,
			status->id);
	}
}

static void on_changed(struct blx__unit_watch *watch, const blx_unit_status *status)
{
	struct blx__agent_entry *entry = watch->data;
	struct blx__agent *agent = entry->agent;

	PRE(entry->watching);

	blx__agent_wake(entry);
	blx__agent_send(entry,
		&(struct blx__lifecycle_event){.kind = BLX__ON_STATUS, .status = status}, NULL);
	if (blx__agent_is_answered(entry)) {
		entry->silent_ns = entry->state.changed_ns;
	}
	if (status->active != BLX_UNIT_LOST) {
		blx__fence_limit_note(&entry->fence, watch->fence_floor_ms, watch->fence_ms);
	}
	check_name(entry, status);
	blx__agent_outcome_observe(entry, status);
	entry->status = *status;
	entry->may_shut_down = agent->watches_shutdown;
	entry->known = true;
	blx__agent_fitness_note(entry);
	agent->ops->wake(agent->data);
}

/* The wish of an entry without a record is only to stop the unit, which may be anyone's by now. */
static bool has_record(const struct blx__agent_entry *entry)
{
	return entry->revision != 0;
}

/* Returns whether the unit must be bound to the guard now. If this host may run the service,
 * the start does that, after starting the guard. Binding a running unit to a missing guard
 * would stop it. */
static bool is_to_be_gated(const struct blx__agent_entry *entry)
{
	return has_record(entry) && blx__agent_is_exclusive(&entry->wish) &&
	       !(blx__agent_covers(entry) && blx__agent_wish_is_to_run(&entry->wish));
}

/* The unit may still run from before the host's list forbade it. Watches it, but does not touch
 * it. */
static void note_refused(struct blx__agent_entry *entry)
{
	struct blx__units *units = entry->agent->units;

	PRE(!entry->watching);

	if (entry->refused.code == BLX_EPERM) {
		entry->watch.is_probe = true;
		entry->watch.gated = false;
		entry->watching = units->ops->watch(units, &entry->watch, NULL) == 0;
	}
	blx__log(entry->relevant || entry->stray ? BLX__LOG_WARN : BLX__LOG_DEBUG, "agent",
		"%s: %s is not run here: %s", entry->agent->node, entry->service,
		entry->refused.message);
}

static void on_refused(struct blx__unit_watch *watch, const blx_error *error)
{
	struct blx__agent_entry *entry = watch->data;
	struct blx__agent *agent = entry->agent;

	PRE(entry->watching);
	PRE(error->code != 0);

	blx__agent_wake(entry);
	entry->refused = *error;
	entry->refused_ns = agent->ops->mono_ns(agent->data);
	agent->units->ops->unwatch(agent->units, watch);
	entry->watching = false;
	entry->known = false;
	note_refused(entry);
	agent->hold_due = true; /* the gate must not allow the unit any more */
	agent->ops->wake(agent->data);
}

void blx__agent_watch_init(struct blx__agent_entry *entry)
{
	entry->watch = (struct blx__unit_watch){.manager = entry->manager,
		.unit = entry->unit,
		.changed = on_changed,
		.refused = on_refused,
		.data = entry};
}

void blx__agent_watch(struct blx__agent_entry *entry)
{
	struct blx__agent *agent = entry->agent;
	struct blx__units *units = agent->units;

	if (blx__agent_is_answered(entry) || entry->silent_ns == 0) {
		entry->silent_ns = agent->ops->mono_ns(agent->data);
	}
	entry->known = false;
	entry->watch.gated = is_to_be_gated(entry);
	entry->watch.stop_timeout_ms = (uint32_t)entry->wish.stop_ms;
	entry->watch.address =
		entry->address[0] != '\0' && !entry->wish.shared ? entry->address : NULL;
	entry->watch.exclusive = has_record(entry) && !entry->wish.shared;
	entry->watch.is_probe = false;
	entry->watch.is_allowed = false;
	entry->refused = (blx_error)BLX_ERROR_INIT;
	entry->refused_ns = 0;
	/* A record without a unit gets one named after the service, so check the name here. */
	entry->watching = !entry->loser &&
			  blx__unit_name_check(entry->unit, &entry->refused) == 0 &&
			  units->ops->watch(units, &entry->watch, &entry->refused) == 0;
	if (entry->refused.code != 0) {
		note_refused(entry);
	}
}

void blx__agent_forget(struct blx__agent_entry *entry)
{
	struct blx__units *units = entry->agent->units;

	if (entry->watching && !entry->agent->ending) {
		units->ops->unwatch(units, &entry->watch);
		blx__agent_watch(entry);
	}
}

/* Anyone could start the unit until now, and a stalled bus would not have told. So only a later
 * status proves a stop. That holds also where the record does not name this host: the address and
 * the parts of a unit that is down show in its status only once the gate has closed. */
void blx__agent_note_gates_closed(struct blx__agent *agent)
{
	struct blx__agent_entry *entry;

	blx__agent_foreach_awake (entry, agent) {
		if (entry->may_be_held && !entry->is_held &&
			((!entry->wish.shared && entry->wish.here) ||
				(entry->was_used && blx__agent_is_down(entry)))) {
			blx__agent_forget(entry);
		}
		entry->may_be_held = entry->is_held;
	}
}

/* A refusal that took a moment stands for another one. Otherwise each question would ask again,
 * and no question would ever find the answer. */
static bool is_just_refused(const struct blx__agent_entry *entry)
{
	const struct blx__agent *agent = entry->agent;

	return entry->refused.code != 0 && entry->refused_ns != 0 &&
	       agent->ops->mono_ns(agent->data) - entry->refused_ns < REFUSED_NS;
}

/* Every host follows a new stop timeout at once, so that neither a failover nor the next start of
 * its member waits for a reload. On the owner, the start does that. */
static bool has_former_timeout(const struct blx__agent_entry *entry)
{
	return entry->watching && entry->watch.gated && !entry->wish.owned && !entry->wish.here &&
	       entry->watch.stop_timeout_ms != (uint32_t)entry->wish.stop_ms &&
	       blx__agent_is_down(entry) && !blx__agent_is_busy(entry);
}

/* Returns whether the current watch is still the right one. A watch that the host's list
 * refused is renewed, because the list may have changed. A watch of an alias is not renewed:
 * each question would discard its status. */
static bool is_watched(const struct blx__agent_entry *entry, bool is_same_unit)
{
	bool down = !entry->known || entry->status.active == BLX_UNIT_INACTIVE ||
		    entry->status.active == BLX_UNIT_HAS_FAILED;
	/* A unit that was only observed runs on without the cluster. */
	bool must_end = !down && (entry->watch.gated || entry->was_given || entry->inherited);

	if (is_same_unit && is_just_refused(entry)) {
		return true;
	}
	if (has_former_timeout(entry)) {
		return false;
	}
	return entry->watching && !entry->watch.is_probe &&
	       (entry->watch.gated || !is_to_be_gated(entry)) &&
	       (is_same_unit ||
		       (entry->refused.code == 0 && (blx__agent_is_busy(entry) || must_end)));
}

/* What the former unit did says nothing about the next one. */
static void forget_run(struct blx__agent_entry *entry)
{
	blx__agent_notify(entry, BLX__ON_UNIT_REPLACED);
	entry->started_with = 0;
	entry->was_used = false;
	entry->fence = (struct blx__fence_limit){0};
	entry->agent->hold_due = true;
	blx__agent_check_end(entry);
}

static const char *escape_of(const struct blx__service *service)
{
	const char *argv[BLX__WORDS_MAX + 1];

	blx__words_split(service->command, service->command_count, argv);
	return blx__manager_driver(service->manager) == NULL ? blx__command_escape(argv) : NULL;
}

void blx__agent_watch_unit(struct blx__agent_entry *entry, const struct blx__service *service)
{
	struct blx__agent *agent = entry->agent;
	char program[sizeof entry->program];
	char unit[BLX_UNIT_NAME_SIZE + 16];
	bool is_same_unit;

	/* Only the first argument of a workload may be longer. A start gets the whole word. */
	(void)snprintf(program, sizeof program, "%.*s", BLX__PROGRAM_LEN_MAX, service->command);
	if (service->unit[0] != '\0') {
		(void)snprintf(unit, sizeof unit, "%s", service->unit);
	} else {
		(void)snprintf(unit, sizeof unit, "%s.service", entry->service);
	}
	entry->escape = escape_of(service);
	is_same_unit =
		strcmp(unit, entry->unit) == 0 && strcmp(service->manager, entry->manager) == 0;
	entry->watches_former = !is_same_unit || strcmp(program, entry->program) != 0 ||
				strcmp(service->address, entry->address) != 0 ||
				blx__agent_user_differs(entry, service);
	if (is_watched(entry, !entry->watches_former) &&
		!(is_same_unit && blx__agent_parts_differ(entry, service))) {
		entry->has_former_unit = !is_same_unit;
		return;
	}
	entry->has_former_unit = false;
	/* The host's list may forbid the next program. The running one must still be stopped. */
	entry->watches_former = entry->watches_former && is_same_unit && entry->state.set_up != 0 &&
				entry->refused.code == 0;
	if (entry->watching) {
		agent->units->ops->unwatch(agent->units, &entry->watch);
		entry->watching = false;
	}
	if (!is_same_unit) {
		blx__agent_leave_unit(entry);
		forget_run(entry);
	}
	blx__agent_set_unit(entry, service->manager, unit);
	if (!entry->watches_former) {
		memcpy(entry->address, service->address, sizeof entry->address);
		blx__agent_user_watch(entry, service);
	}
	agent->units_due = true;
	if (blx__agent_parts_take(entry, service)) {
		blx__agent_watch(entry);
	} else { /* a watch without the parts would confirm a gate that they lack */
		entry->known = false;
		(void)blx__error_set(
			&entry->refused, BLX_ENOMEM, "watch %s: out of memory", entry->unit);
	}
}

/* On the owner, the next start brings a new program or address, but no new unit. */
static bool is_done_with_former(const struct blx__agent_entry *entry)
{
	if (entry->has_former_unit) {
		return blx__agent_is_down(entry) || entry->refused.code != 0;
	}
	return entry->watches_former && blx__agent_is_down(entry) && !entry->wish.owned;
}

static void watch_next(struct blx__agent_entry *entry, const struct blx__tree *tree)
{
	struct blx__service *service;

	if (entry->watching && entry->known && entry->watch.is_probe && entry->watch.is_allowed &&
		!is_just_refused(entry)) {
		blx__agent_forget(entry);
		entry->agent->hold_due = true;
	}
	if (!is_done_with_former(entry) || blx__agent_is_busy(entry)) {
		return;
	}
	/* The former program has ended. No step could note that, as the new watch drops the state.
	 */
	blx__agent_notify(entry, BLX__ON_SETUP_STALE);
	service = blx__agent_read(entry, tree);
	if (service != NULL) {
		blx__agent_watch_unit(entry, service);
		blx__agent_record_destroy(service);
	}
}

void blx__agent_watch_next(struct blx__agent *agent, const struct blx__tree *tree)
{
	struct blx__agent_entry *entry;

	blx__agent_foreach_awake (entry, agent) {
		watch_next(entry, tree);
	}
}
