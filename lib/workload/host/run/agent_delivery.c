/* SPDX-License-Identifier: Apache-2.0 */
/* Notes which delivered program the unit of a service runs, and whether it awaits another. */
#include "workload/host/run/agent_programs.h"

#include "core/base/mem.h"
#include "store/record/service/definition.h"
#include "store/record/service/former.h"
#include "store/record/service/outcome.h"
#include "store/record/service/clearance.h"
#include "store/record/service/program.h"
#include "store/record/table/owned.h"
#include "workload/host/run/agent_record.h"

#include <stdio.h>
#include <string.h>

static bool is_given_with_former(const struct blx__service *service)
{
	BLX__CLEANUP_FREE struct blx__service *copy =
		strcmp(service->started_program, service->program.sha256) != 0
			? blx__memdup(service, sizeof *service)
			: NULL;

	return copy != NULL && blx__service_has_former_program(copy);
}

static bool is_unkept(const struct blx__service *service)
{
	char present[BLX__FORMER_SIZE];

	return blx__former_encode(service, present) == 0 &&
	       strcmp(present, service->started_definition) != 0;
}

void blx__agent_delivery_take(struct blx__agent_entry *entry, const struct blx__service *service)
{
	struct blx__agent_delivery *delivery = &entry->delivery;

	memcpy(delivery->defined, service->program.sha256, sizeof delivery->defined);
	delivery->is_known = delivery->is_known && entry->wish.here;
	if (!delivery->is_known) {
		/* A process that an earlier member has not reported is that of the definition,
		 * unless the leader has given the service with its former program. */
		memcpy(delivery->started,
			service->seen == BLX_SERVICE_RUNNING ||
					(service->started_program[0] != '\0' &&
						(service->seen != BLX_SERVICE_UNKNOWN ||
							is_given_with_former(service)))
				? service->started_program
				: service->program.sha256,
			sizeof delivery->started);
	}
	delivery->is_unwritten = strcmp(delivery->started, service->started_program) != 0;
	delivery->is_recorded = service->started_definition[0] != '\0';
	delivery->is_unkept = entry->wish.owned && is_unkept(service);
}

void blx__agent_delivery_start(struct blx__agent_entry *entry, const char *sha256)
{
	struct blx__agent_delivery *delivery = &entry->delivery;

	delivery->is_unwritten = delivery->is_unwritten || strcmp(delivery->started, sha256) != 0;
	delivery->is_known = true;
	(void)snprintf(delivery->started, sizeof delivery->started, "%.64s", sha256);
}

/* ---- the former definition --------------------------------------------------------- */

static int program_state(const struct blx__agent_entry *entry, const char *sha256)
{
	const blx_error *error;

	return blx__agent_program_state(entry->agent, sha256, &error);
}

bool blx__agent_has_started_definition(const struct blx__agent_entry *entry)
{
	const struct blx__agent_wish *wish = &entry->wish;

	if (entry->started_with != 0) {
		return entry->started_with == wish->command;
	}
	return wish->here && wish->seen == BLX_SERVICE_RUNNING &&
	       (wish->started_with == 0 || wish->started_with == wish->command);
}

/* Without a former definition in the record, the program of the last start may stand in for a
 * missing one. A restart asks for the new program, and so does each run of a job. */
static bool has_former_program(const struct blx__agent_entry *entry)
{
	const struct blx__agent_delivery *delivery = &entry->delivery;

	return entry->wish.job_state == BLX__JOB_NONE &&
	       entry->wish.restart <= entry->wish.restarted && delivery->started[0] != '\0' &&
	       delivery->defined[0] != '\0' && strcmp(delivery->started, delivery->defined) != 0;
}

/* False: there is none. A program must not get the command or the variables of another version. */
static bool put_former(const struct blx__agent_entry *entry, const struct blx__tree *tree,
	struct blx__service *service)
{
	int64_t started = entry->started_with != 0 ? entry->started_with : entry->wish.started_with;

	if (entry->delivery.is_recorded) {
		return blx__former_restore(service, tree);
	}
	memcpy(service->program.sha256, entry->delivery.started, sizeof service->program.sha256);
	return blx__service_command_digest(service) == started;
}

/* Returns the enum blx__delivery_state of the former definition's program; -1: not known yet. */
static int state_of_former(const struct blx__agent_entry *entry, const struct blx__tree *tree)
{
	BLX__CLEANUP_RECORD struct blx__service *service = NULL;

	if (!entry->wish.owned || !(entry->delivery.is_recorded || has_former_program(entry))) {
		return BLX__DELIVERY_UNNEEDED;
	}
	service = blx__agent_read(entry, tree);
	if (service == NULL) {
		return -1;
	}
	if (!put_former(entry, tree, service)) {
		return BLX__DELIVERY_UNNEEDED;
	}
	return blx__service_has_program(service) ? program_state(entry, service->program.sha256)
						 : BLX__DELIVERY_PRESENT;
}

bool blx__agent_delivery_choose(const struct blx__agent_entry *entry, const struct blx__tree *tree,
	struct blx__service *service)
{
	return !entry->delivery.uses_former || put_former(entry, tree, service);
}

/* ---- polls and reports ------------------------------------------------------------- */

void blx__agent_delivery_observe(
	struct blx__agent_entry *entry, const struct blx__tree *tree, struct blx__agent_view *view)
{
	struct blx__agent_delivery *delivery = &entry->delivery;
	const blx_error *error = NULL;
	int defined = delivery->defined[0] != '\0'
			      ? blx__agent_program_state(entry->agent, delivery->defined, &error)
			      : BLX__DELIVERY_PRESENT;
	bool is_missing = defined != BLX__DELIVERY_PRESENT;
	int former =
		view->is_barred || (is_missing && defined >= 0) ? state_of_former(entry, tree) : -1;

	delivery->uses_former = former == BLX__DELIVERY_PRESENT;
	view->has_former = delivery->uses_former;
	view->lacks_program = is_missing && !view->has_former;
	view->program_error = view->lacks_program ? error : NULL;
	view->is_hopeless = view->is_hopeless || error != NULL;
	view->defers_restart = view->defers_restart && !is_missing && !view->is_barred;
	/* Nothing runs the former program any more, so the leader may look for another host. */
	if (view->lacks_program && former >= 0 && entry->wish.owned && !entry->start.busy &&
		blx__unit_is_down(view->status)) {
		blx__agent_delivery_start(entry, "");
	}
}

/* seen is as the record has it, or is about to. */
static bool is_to_keep(const struct blx__agent_entry *entry, const struct blx__tree *tree, int seen)
{
	return entry->delivery.is_unkept && seen == BLX_SERVICE_RUNNING &&
	       blx__agent_wish_is_to_run(&entry->wish) &&
	       blx__agent_has_started_definition(entry) && blx__clearances_are_allowed(tree);
}

/* The record then says that the service is ready despite a restart, so none may have begun. */
static bool awaits_program(const struct blx__agent_entry *entry)
{
	const blx_error *error;
	int state;

	if (!entry->wish.owned || entry->delivery.defined[0] == '\0' ||
		entry->state.restarted > entry->wish.restarted) {
		return false;
	}
	state = blx__agent_program_state(entry->agent, entry->delivery.defined, &error);
	return state != BLX__DELIVERY_PRESENT &&
	       (entry->wish.said_awaits_program || (state >= 0 && !entry->start.busy));
}

/* The report of Running has the program of a new run, which so costs no write of its own. */
bool blx__agent_delivery_is_unreported(
	const struct blx__agent_entry *entry, const struct blx__tree *tree)
{
	const struct blx__agent_delivery *delivery = &entry->delivery;
	bool awaits = awaits_program(entry);
	bool runs = entry->wish.seen == BLX_SERVICE_RUNNING &&
		    entry->wish.restart <= entry->wish.restarted;

	return entry->wish.owned &&
	       (awaits != entry->wish.said_awaits_program ||
		       is_to_keep(entry, tree, entry->wish.seen) ||
		       (delivery->is_known && delivery->is_unwritten &&
			       (runs || (delivery->started[0] == '\0' && awaits))));
}

void blx__agent_delivery_report(const struct blx__agent_entry *entry, const struct blx__tree *tree,
	const struct blx__agent_step *step, struct blx__service *service)
{
	const struct blx__agent_delivery *delivery = &entry->delivery;
	const blx_error *error;

	if (!entry->wish.here) {
		return;
	}
	service->awaits_program = awaits_program(entry);
	if (service->wanted != BLX_SERVICE_RUNNING) {
		memset(service->started_definition, 0, sizeof service->started_definition);
	} else if (is_to_keep(entry, tree, service->seen)) {
		(void)blx__former_encode(service, service->started_definition);
	}
	/* A service that only moves may need its program on the next host. */
	if (step->seen == BLX_SERVICE_STOPPED && !entry->wish.owned &&
		(service->wanted != BLX_SERVICE_RUNNING ||
			!(blx__service_has_former_program(service) ||
				blx__former_has_program(service, service->started_program)))) {
		memset(service->started_program, 0, sizeof service->started_program);
	} else if (delivery->is_known || step->seen == BLX_SERVICE_RUNNING) {
		memcpy(service->started_program, delivery->started,
			sizeof service->started_program);
	}
	if (step->action == BLX__DO_REFUSE) {
		service->restarted = service->restart;
		if (delivery->defined[0] != '\0' &&
			blx__agent_program_state(entry->agent, delivery->defined, &error) ==
				BLX__DELIVERY_FAILED) {
			blx__service_fail_start(service, BLX_REASON_START_FAILED, error->message);
		}
	}
}
