/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of the state machine share during one poll. */
#ifndef BLX_HOST_DECIDE_LIFECYCLE_POLL_H
#define BLX_HOST_DECIDE_LIFECYCLE_POLL_H

#include "store/record/service/retry.h"
#include "workload/host/decide/lifecycle.h"

/* What a requested restart waits for. Meanwhile the host supervises the unit that runs. */
enum blx__restart_wait {
	BLX__RESTART_WAITS_NOT,
	BLX__RESTART_WAITS_FOR_LEADER,
	BLX__RESTART_WAITS_FOR_PROGRAM, /* or for a job that holds it back */
};

/* All pointers are borrowed. */
struct blx__poll {
	const struct blx__lifecycle *state;
	const struct blx__agent_view *view;
	const struct blx__agent_wish *wish;
	const blx_unit_status *status; /* NULL: unknown. Never BLX_UNIT_LOST */
	const blx_error *failed;       /* of a start, or the refusal, to report; NULL: none */
	uint64_t now_ns;
	enum blx__restart_wait restart_wait;
	uint32_t conditions; /* those that hold, as in struct blx__transition */
	struct blx__situation situation;
};

static inline bool blx__poll_holds(const struct blx__poll *poll, enum blx__condition condition)
{
	return (poll->conditions >> condition & 1) != 0;
}

static inline bool blx__poll_is_calling(const struct blx__poll *poll)
{
	return poll->state->start.verb != 0 || poll->state->stop.verb != 0 ||
	       poll->view->driver_starts;
}

static inline bool blx__poll_is_set_up(const struct blx__poll *poll)
{
	return poll->state->set_up == poll->wish->epoch;
}

static inline bool blx__poll_is_to_run(const struct blx__poll *poll)
{
	return blx__agent_wish_is_to_run(poll->wish) && !poll->view->rests;
}

/* The record has a restart without an answer, and that restart waits for nothing. */
static inline bool blx__poll_is_restart_open(const struct blx__poll *poll)
{
	return poll->wish->restart > poll->wish->restarted &&
	       poll->restart_wait == BLX__RESTART_WAITS_NOT;
}

static inline bool blx__poll_is_restart_due(const struct blx__poll *poll)
{
	return blx__poll_is_restart_open(poll) && poll->wish->restart > poll->state->restarted;
}

/* The record's open restart is a retry (service/retry.h). */
static inline bool blx__poll_is_retry(const struct blx__poll *poll)
{
	return blx__poll_is_restart_open(poll) &&
	       poll->wish->restart_digest == blx__retry_digest(poll->wish->restart);
}

/* A unit that the host refuses has not run for the service, whatever its status says. */
static inline bool blx__poll_has_run(const struct blx__poll *poll)
{
	return poll->state->ran && poll->view->refusal == NULL;
}

/* ---- lifecycle_situation.c ---- */

/* Returns the conditions that hold, but those about a job. */
uint32_t blx__poll_conditions(const struct blx__poll *poll);
/* Needs poll->conditions. */
struct blx__situation blx__poll_situation(const struct blx__poll *poll);

/* ---- lifecycle_effects.c ---- */

/* Turns the action into a call or a report, and adds what the record lacks besides. */
void blx__poll_effects(
	const struct blx__poll *poll, enum blx__action action, struct blx__agent_step *effects);

/* ---- lifecycle_notes.c ---- */

/* Adds a reason, a detail or a change of readiness. That starts and stops nothing. */
void blx__poll_add_notes(const struct blx__poll *poll, struct blx__agent_step *effects);

#endif
