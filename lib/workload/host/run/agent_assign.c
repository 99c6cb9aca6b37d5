/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Assigns numbers to the ports that are "auto". The host does that, and not a leader: it has the
 * records of all Raft groups, and only it can see the sockets of other programs.
 *
 * An entry keeps its numbers until its unit is down and is not to run. A unit starts only with
 * numbers that no other entry keeps, and that its record has. So the record publishes what the
 * program has got, and a restarted member finds the numbers of the units that run. An entry that
 * changes its numbers also keeps the earlier ones until its unit is up, because a start by hand
 * would still use those.
 */
#include "workload/host/run/agent_impl.h"

#include "core/base/crc32c.h"
#include "core/base/mem.h"
#include "store/record/service/definition.h"
#include "store/record/service/ports.h"
#include "store/record/table/owned.h"

#include <string.h>

/* The most numbers that one start tests by a socket, so that a turn of the loop stays short. */
#define TESTS_MAX 128

static const struct blx__agent_entry *entry_of(const struct blx__list *link)
{
	return blx__container_of(link, struct blx__agent_entry, link);
}

static bool is_in_range(const struct blx__agent *agent, uint16_t number)
{
	return number >= BLX__ASSIGN_FIRST && number < BLX__ASSIGN_FIRST + agent->assign.count;
}

/* ---- the record ----------------------------------------------------------------- */

static void compare_with_record(
	struct blx__agent_assigned *assigned, const struct blx__service *service)
{
	assigned->is_recorded = assigned->count == service->assigned_ports_count &&
				memcmp(assigned->ports, service->assigned_ports,
					assigned->count * sizeof assigned->ports[0]) == 0;
}

void blx__agent_assign_take(struct blx__agent_entry *entry, const struct blx__service *service)
{
	struct blx__agent_assigned *assigned = &entry->assigned;

	assigned->has_auto =
		blx__service_auto_ports(service) > 0 && !entry->wish.vm && !entry->wish.is_workload;
	for (size_t i = 0; i < BLX__PORTS_MAX; i++) {
		assigned->fixed[i] = i < service->ports_count ? service->ports[i].number : 0;
	}
	if (!assigned->is_exclusive) {
		assigned->count =
			blx__agent_is_own(&entry->wish) ? service->assigned_ports_count : 0;
		memcpy(assigned->ports, service->assigned_ports, sizeof assigned->ports);
	}
	compare_with_record(assigned, service);
}

/* This also corrects a write of other numbers that has been committed after the start. */
bool blx__agent_assign_is_unreported(const struct blx__agent_entry *entry)
{
	return entry->assigned.is_exclusive && !entry->assigned.is_recorded &&
	       blx__agent_wish_is_to_run(&entry->wish);
}

void blx__agent_assign_report(const struct blx__agent_entry *entry, struct blx__service *service)
{
	if (blx__agent_assign_is_unreported(entry)) {
		service->assigned_ports_count = entry->assigned.count;
		memcpy(service->assigned_ports, entry->assigned.ports,
			sizeof service->assigned_ports);
	}
}

/* ---- the numbers of other entries ----------------------------------------------- */

/* Such a unit is about to be stopped, unless the host's list forbids that. */
static bool may_run_with_unknown_ports(const struct blx__agent_entry *entry)
{
	const struct blx__agent_wish *wish = &entry->wish;
	bool has_returned = !wish->is_copy && entry->watch.copy_digest != 0 &&
			    entry->watch.copy_digest != wish->copy_digest;

	if (entry->assigned.is_exclusive || blx__agent_is_down(entry) || entry->refused.code != 0) {
		return false;
	}
	return entry->stray || entry->inherited ||
	       (entry->assigned.has_auto && (wish->left || has_returned));
}

/* False while a restarted member may lack the record of a unit that runs. */
static bool knows_all_numbers(const struct blx__agent *agent)
{
	if (!agent->found || agent->shards.has_doubts) {
		return false;
	}
	for (size_t i = 0; i < agent->index.awake_count; i++) {
		if (may_run_with_unknown_ports(agent->index.awake[i])) {
			return false;
		}
	}
	return true;
}

static bool is_among(const struct blx__port *ports, size_t count, uint16_t number)
{
	for (size_t i = 0; i < count; i++) {
		if (ports[i].number == number) {
			return true;
		}
	}
	return false;
}

static bool has_number(const struct blx__agent_assigned *assigned, uint16_t number)
{
	return is_among(assigned->ports, assigned->count, number);
}

static bool declares_number(const struct blx__agent_assigned *assigned, uint16_t number)
{
	for (size_t i = 0; i < BLX__PORTS_MAX; i++) {
		if (assigned->fixed[i] == number) {
			return true;
		}
	}
	return false;
}

/* A service that arrives with a number in its record yields to one that has it here. So only the
 * keeper of a number overrules the claim of a record. */
static bool claims_number(const struct blx__agent_assigned *other, uint16_t number, bool is_kept)
{
	if (has_number(other, number)) {
		return other->is_exclusive || !is_kept;
	}
	return !is_kept && is_among(other->earlier, other->earlier_count, number);
}

static bool is_spoken_for(const struct blx__agent_entry *entry, uint16_t number)
{
	const struct blx__list *entries = &entry->agent->entries;
	bool is_own = entry->assigned.is_exclusive && has_number(&entry->assigned, number);

	for (const struct blx__list *at = entries->next; at != entries; at = at->next) {
		const struct blx__agent_entry *other = entry_of(at);

		if (declares_number(&other->assigned, number) ||
			(other != entry && claims_number(&other->assigned, number, is_own))) {
			return true;
		}
	}
	return false;
}

/* Returns whether the record has brought a number from another host that a unit has here. */
static bool brings_taken_number(
	const struct blx__agent_entry *entry, const struct blx__service *service)
{
	const struct blx__list *entries = &entry->agent->entries;

	for (const struct blx__list *at = entries->next; at != entries; at = at->next) {
		const struct blx__agent_entry *other = entry_of(at);

		for (size_t i = 0; other != entry && i < service->assigned_ports_count; i++) {
			if (other->assigned.is_exclusive &&
				has_number(&other->assigned, service->assigned_ports[i].number)) {
				return true;
			}
		}
	}
	return false;
}

/* ---- choosing ------------------------------------------------------------------- */

static bool is_bound(const struct blx__agent *agent, uint16_t number)
{
	return agent->assign.is_bound != NULL && agent->assign.is_bound(number);
}

/* The search begins at a hash, so a number that has just become free is rarely given out again
 * while clients remember it. After a failure it tests other numbers. Returns 0 if it finds none. */
static uint16_t find_free(const struct blx__agent_entry *entry,
	const struct blx__agent_assigned *chosen, const char *port)
{
	const struct blx__agent *agent = entry->agent;
	uint32_t hash = blx__crc32c(
		blx__crc32c(0, entry->service, strlen(entry->service) + 1), port, strlen(port));
	uint64_t first = hash + (uint64_t)entry->wish.failures * TESTS_MAX;
	unsigned tests = 0;

	for (unsigned i = 0; i < agent->assign.count && tests < TESTS_MAX; i++) {
		uint16_t number = (uint16_t)(BLX__ASSIGN_FIRST + (first + i) % agent->assign.count);

		if (has_number(chosen, number) || has_number(&entry->assigned, number) ||
			is_spoken_for(entry, number)) {
			continue;
		}
		if (!is_bound(agent, number)) {
			return number;
		}
		tests++;
	}
	return 0;
}

/* Returns the number that the port has had, if the next process can have it too; else 0. */
static uint16_t find_former(const struct blx__agent_entry *entry,
	const struct blx__agent_assigned *chosen, const char *port)
{
	const struct blx__port *former =
		blx__ports_find(entry->assigned.ports, entry->assigned.count, port);

	if (former == NULL || !is_in_range(entry->agent, former->number) ||
		has_number(chosen, former->number) || is_spoken_for(entry, former->number)) {
		return 0;
	}
	/* A restart frees the sockets of the process that runs. */
	return blx__unit_is_up(&entry->status) || !is_bound(entry->agent, former->number)
		       ? former->number
		       : 0;
}

/* Sets the numbers for the next process. A port without a number fails the start, with that cause
 * (input/delivery.h). False: it is too early to know which numbers are free. */
static bool choose(struct blx__agent_entry *entry, const struct blx__service *service)
{
	struct blx__agent_assigned chosen = entry->assigned;

	if (chosen.earlier_count == 0) {
		chosen.earlier_count = chosen.count;
		memcpy(chosen.earlier, chosen.ports, sizeof chosen.earlier);
	}
	chosen.count = 0;
	memset(chosen.ports, 0, sizeof chosen.ports);
	for (size_t i = 0; entry->assigned.has_auto && i < service->ports_count; i++) {
		struct blx__port port = service->ports[i];

		if (port.number != 0) {
			continue;
		}
		port.number = find_former(entry, &chosen, port.name);
		if ((port.number == 0 || !entry->assigned.is_exclusive) &&
			!knows_all_numbers(entry->agent)) {
			return false;
		}
		port.number = port.number != 0 ? port.number : find_free(entry, &chosen, port.name);
		if (port.number != 0) {
			chosen.ports[chosen.count++] = port;
		}
	}
	chosen.is_exclusive = true;
	compare_with_record(&chosen, service);
	entry->assigned = chosen;
	return true;
}

/* ---- steps ---------------------------------------------------------------------- */

void blx__agent_assign_observe(struct blx__agent_entry *entry, struct blx__agent_view *view)
{
	struct blx__agent_assigned *assigned = &entry->assigned;

	if (!blx__agent_wish_is_to_run(&entry->wish)) {
		if (blx__agent_is_down(entry) && !entry->start.busy) {
			assigned->count = assigned->earlier_count = 0;
			assigned->is_exclusive = false;
		}
	} else if (assigned->count > 0 && entry->state.set_up == entry->wish.epoch) {
		assigned->is_exclusive = true; /* this process has bound a unit that it has found */
		if (assigned->is_recorded && !entry->start.busy &&
			blx__unit_is_up(&entry->status)) {
			assigned->earlier_count = 0;
		}
	}
	view->lacks_numbers = assigned->has_auto || assigned->count > 0 || assigned->is_exclusive;
}

/* A unit that the cluster has not started lacks its variables, so its binding restarts it
 * (units/unit_deliver.c). */
static bool makes_process(const struct blx__agent_entry *entry, const struct blx__service *service,
	enum blx__action action)
{
	return action != BLX__DO_BIND ||
	       (service->assigned_ports_count == 0 && !blx__service_is_restart_pending(service)) ||
	       brings_taken_number(entry, service);
}

bool blx__agent_assign_numbers(
	struct blx__agent_entry *entry, const struct blx__tree *tree, enum blx__action action)
{
	BLX__CLEANUP_RECORD struct blx__service *service = blx__agent_read(entry, tree);

	return service != NULL && (!makes_process(entry, service, action) ||
					  (choose(entry, service) && entry->assigned.is_recorded));
}
