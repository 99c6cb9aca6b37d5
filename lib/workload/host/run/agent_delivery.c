/* SPDX-License-Identifier: Apache-2.0 */
/* Notes which delivered program the unit of a service runs, and whether it awaits another. */
#include "workload/host/run/agent_programs.h"

#include "core/base/mem.h"
#include "store/record/service/definition.h"
#include "store/record/service/outcome.h"
#include "store/record/service/program.h"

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
}

void blx__agent_delivery_start(struct blx__agent_entry *entry, const char *sha256)
{
	struct blx__agent_delivery *delivery = &entry->delivery;

	delivery->is_unwritten = delivery->is_unwritten || strcmp(delivery->started, sha256) != 0;
	delivery->is_known = true;
	(void)snprintf(delivery->started, sizeof delivery->started, "%.64s", sha256);
}

/* ---- the former program ------------------------------------------------------------ */

static int program_state(const struct blx__agent_entry *entry, const char *sha256)
{
	const blx_error *error;

	return blx__agent_program_state(entry->agent, sha256, &error);
}

/* A restart asks for the new program, and so does each run of a job. */
bool blx__agent_delivery_has_former(const struct blx__agent_entry *entry)
{
	const struct blx__agent_delivery *delivery = &entry->delivery;

	return entry->wish.owned && entry->wish.job_state == BLX__JOB_NONE &&
	       entry->wish.restart <= entry->wish.restarted && delivery->started[0] != '\0' &&
	       delivery->defined[0] != '\0' && strcmp(delivery->started, delivery->defined) != 0 &&
	       program_state(entry, delivery->defined) != BLX__DELIVERY_PRESENT;
}

/* Returns whether that gives the definition of the last start. If not, the service stays as it is:
 * a program must not get the command or the variables of another version. */
static bool put_former(const struct blx__agent_entry *entry, struct blx__service *service)
{
	int64_t started = entry->started_with != 0 ? entry->started_with : entry->wish.started_with;
	struct blx__program defined = service->program;

	memcpy(service->program.sha256, entry->delivery.started, sizeof service->program.sha256);
	if (blx__service_command_digest(service) != started) {
		service->program = defined;
		return false;
	}
	return true;
}

void blx__agent_delivery_choose(const struct blx__agent_entry *entry, struct blx__service *service)
{
	if (blx__agent_delivery_has_former(entry)) {
		(void)put_former(entry, service);
	}
}

/* ---- polls and reports ------------------------------------------------------------- */

void blx__agent_delivery_observe(
	struct blx__agent_entry *entry, struct blx__service *service, struct blx__agent_view *view)
{
	struct blx__agent_delivery *delivery = &entry->delivery;
	int former = BLX__DELIVERY_UNNEEDED; /* its state; -1: not known yet */

	if (blx__agent_delivery_has_former(entry) && service == NULL) {
		former = -1;
	} else if (blx__agent_delivery_has_former(entry) && put_former(entry, service)) {
		former = program_state(entry, delivery->started);
	}
	view->lacks_program = delivery->defined[0] != '\0' && former != BLX__DELIVERY_PRESENT &&
			      blx__agent_program_state(entry->agent, delivery->defined,
				      &view->program_error) != BLX__DELIVERY_PRESENT;
	view->defers_restart = view->defers_restart && !view->lacks_program;
	/* Nothing runs the former program any more, so the leader may look for another host. */
	if (view->lacks_program && former >= 0 && entry->wish.owned && !entry->start.busy &&
		blx__unit_is_down(view->status)) {
		blx__agent_delivery_start(entry, "");
	}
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
bool blx__agent_delivery_is_unreported(const struct blx__agent_entry *entry)
{
	const struct blx__agent_delivery *delivery = &entry->delivery;
	bool awaits = awaits_program(entry);
	bool runs = entry->wish.seen == BLX_SERVICE_RUNNING &&
		    entry->wish.restart <= entry->wish.restarted;

	return entry->wish.owned &&
	       (awaits != entry->wish.said_awaits_program ||
		       (delivery->is_known && delivery->is_unwritten &&
			       (runs || (delivery->started[0] == '\0' && awaits))));
}

void blx__agent_delivery_report(const struct blx__agent_entry *entry,
	const struct blx__agent_step *step, struct blx__service *service)
{
	const struct blx__agent_delivery *delivery = &entry->delivery;
	const blx_error *error;

	if (!entry->wish.here) {
		return;
	}
	service->awaits_program = awaits_program(entry);
	/* A service that only moves may need its program on the next host. */
	if (step->seen == BLX_SERVICE_STOPPED && !entry->wish.owned &&
		(service->wanted != BLX_SERVICE_RUNNING ||
			!blx__service_has_former_program(service))) {
		memset(service->started_program, 0, sizeof service->started_program);
	} else if (delivery->is_known || step->seen == BLX_SERVICE_RUNNING) {
		memcpy(service->started_program, delivery->started,
			sizeof service->started_program);
	}
	if (step->action == BLX__DO_REFUSE) {
		(void)blx__agent_program_state(entry->agent, delivery->defined, &error);
		service->restarted = service->restart;
		blx__service_fail_start(service, BLX_REASON_START_FAILED, error->message);
	}
}
