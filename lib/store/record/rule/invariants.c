/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/rule/invariants.h"

#include "core/base/assert.h"
#include "store/record/rule/rule.h"
#include "store/record/service/data.h"

#include <string.h>

struct clause {
	bool holds;
	const char *text;
};

#define FIRST_BROKEN(clauses) first_broken(clauses, sizeof(clauses) / sizeof(clauses)[0])

static const char *first_broken(const struct clause *clauses, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		if (!clauses[i].holds) {
			return clauses[i].text;
		}
	}
	return NULL;
}

static bool is(const char *a, const char *b)
{
	return strcmp(a, b) == 0;
}

/* ---- services ------------------------------------------------------------------- */

/* Returns whether the list "left" names a node twice, or names the owner. */
static bool repeats_node(const struct blx__service *service)
{
	for (size_t i = 0; i < service->left_count; i++) {
		for (size_t k = 0; k < i; k++) {
			if (is(service->left[i], service->left[k])) {
				return true;
			}
		}
		if (service->owner[0] != '\0' && is(service->left[i], service->owner)) {
			return true;
		}
	}
	return false;
}

const char *blx__service_broken_invariant(
	const struct blx__service *before, const struct blx__service *after)
{
	const struct blx__service *was = before != NULL ? before : after;
	bool has_owner = after->owner[0] != '\0';
	bool has_run = after->seen_node[0] != '\0';
	bool has_receiver = after->receiver[0] != '\0';
	bool keeps_owner = is(after->owner, was->owner);
	enum blx__data_kind kind = blx__data_kind(&after->data);
	int from = was->job_state;
	int to = after->job_state;
	const struct clause clauses[] = {
		/* The record. */
		{!has_owner || is(after->seen_node, after->owner),
			"a service has only the reports of its owner"},
		{after->left_count == 0 || after->shared,
			"only a shared service may still run on a node that it has left"},
		{!repeats_node(after), "a service has left a node once, and never its owner"},
		{after->failures_before <= after->failures,
			"the failures of a service include those before its owner"},
		{!blx__service_is_job(after) || (!after->shared && !after->vm),
			"the service of a job is exclusive, and no VM"},
		{!after->vm || !has_run || after->epoch > 0, "a VM gets a node only with a token"},
		{!has_receiver || (after->vm && has_run && !is(after->receiver, after->seen_node)),
			"only a VM has a receiver, which is not its source"},
		{has_receiver ? after->receiver_epoch > after->epoch : after->receiver_epoch == 0,
			"only a receiver has a token of its own, which is the greater one"},
		{kind == BLX__DATA_DRBD || kind == BLX__DATA_REPLICATED ||
				after->data_nodes_count <= (kind == BLX__DATA_LOCAL),
			"only replicated data has several current copies, and shared data has no "
			"list"},

		/* The step. */
		{!has_owner || is(after->owner, was->seen_node) ||
				blx__data_allows(after, after->owner, NULL),
			"another node gets a service only if it has the data"},
		{kind == BLX__DATA_NONE || was->data_stamp.id == 0 || after->data_stamp.id != 0,
			"data keeps its stamp"},
		{after->data_stamp.id != was->data_stamp.id ||
				after->data_stamp.serial >= was->data_stamp.serial,
			"the serial of a stamp never decreases"},
		{after->epoch >= was->epoch, "the token of a service never decreases"},
		{!has_owner || is(after->owner, was->seen_node) || after->epoch > was->epoch,
			"another node gets a service under a greater token"},
		{keeps_owner || !has_owner || after->seen == BLX_SERVICE_UNKNOWN,
			"a new owner has not reported yet"},
		{after->shared || !has_owner || !keeps_owner || after->epoch != was->epoch ||
				after->stop_agreed == was->stop_agreed,
			"the stop timeout that a fence counts with changes only with the token"},
		{(from == BLX__JOB_NONE) == (to == BLX__JOB_NONE),
			"a service belongs to a job for its whole life, or never"},
		{to == from || to != BLX__JOB_PENDING || blx__service_is_at_rest(was),
			"a run begins only when the last one runs nowhere"},
		{to == from || to != BLX__JOB_CLAIMED || from == BLX__JOB_PENDING,
			"a host claims only a pending run"},
		{to == from || to < BLX__JOB_SUCCEEDED || from == BLX__JOB_CLAIMED,
			"only a claimed run has an outcome, which is final"},
	};

	return FIRST_BROKEN(clauses);
}

void blx__service_assert_step(const struct blx__service *before, const struct blx__service *after)
{
	const char *broken = blx__service_broken_invariant(before, after);

	if (broken != NULL &&
		(before == NULL || blx__service_broken_invariant(NULL, before) == NULL)) {
		IMPOSSIBLE(broken);
	}
}

/* ---- the runs of a job ---------------------------------------------------------- */

static const struct blx__run *run_find(const struct blx__job *job, int64_t number)
{
	for (size_t i = 0; i < job->runs_count; i++) {
		if (job->runs[i].number == number) {
			return &job->runs[i];
		}
	}
	return NULL;
}

static bool has_lost_run(const struct blx__job *before, const struct blx__job *after)
{
	for (size_t i = 0; i < before->runs_count; i++) {
		const struct blx__run *run = &before->runs[i];

		if (!blx__run_has_ended(run) && run_find(after, run->number) == NULL) {
			return true;
		}
	}
	return false;
}

/* The part of blx__job_broken_invariant() for run number i of after. */
static const char *run_broken_invariant(
	const struct blx__job *before, const struct blx__job *after, size_t i)
{
	const struct blx__run *run = &after->runs[i];
	const struct blx__run *old = run_find(before, run->number);
	const struct blx__run *was = old != NULL ? old : run;
	bool is_active = run->state == BLX__RUN_STARTING || run->state == BLX__RUN_RUNNING;
	bool is_retry = run->retried > was->retried;
	const struct clause clauses[] = {
		/* The record. */
		{run->number > (i > 0 ? after->runs[i - 1].number : 0) &&
				run->number <= after->last_run,
			"the numbers of runs increase, from 1 up to last_run"},
		{run->ending == 0 || is_active, "only an active run is being stopped"},
		{run->exit_status == 0 || run->state == BLX__RUN_FAILED,
			"only a failed run has an exit status"},

		/* The step. */
		{old != NULL || run->number > before->last_run, "no number of a run is used again"},
		{old != NULL || run->cause != BLX__RUN_BY_CALENDAR ||
				(run->due_at > before->handled_until &&
					run->due_at <= after->handled_until),
			"a due time becomes a run once, in the step that handles it"},
		{blx__run_has_ended(was) ? run->state == was->state
					 : run->state >= was->state || is_retry,
			"a run only moves towards its end, which is final"},
		{was->state < BLX__RUN_RUNNING ||
				(run->token == was->token && is(run->node, was->node)),
			"a claimed run stays on its node, under its token"},
		{was->ending == 0 || !is_active || run->ending == was->ending || is_retry,
			"the stop of a run is not taken back"},
		{was->state == BLX__RUN_QUEUED || (run->retried >= was->retried &&
							  run->retried + run->retries_left <=
								  was->retried + was->retries_left),
			"each further attempt uses up a retry"},
	};

	return FIRST_BROKEN(clauses);
}

const char *blx__job_broken_invariant(const struct blx__job *before, const struct blx__job *after)
{
	const struct blx__job *was = before != NULL ? before : after;
	const struct clause clauses[] = {
		{blx__job_has_valid_runs(after),
			"a job has one active run at most, and its queued runs differ"},
		{after->last_run >= was->last_run, "the last_run of a job never decreases"},
		{after->handled_until >= was->handled_until, "a handled due time stays handled"},
		{!has_lost_run(was, after), "a run stays in the record until it has ended"},
	};
	const char *broken = FIRST_BROKEN(clauses);

	for (size_t i = 0; broken == NULL && i < after->runs_count; i++) {
		broken = run_broken_invariant(was, after, i);
	}
	return broken;
}

void blx__job_assert_step(const struct blx__job *before, const struct blx__job *after)
{
	const char *broken = blx__job_broken_invariant(before, after);

	/* Without free numbers, all runs get the same one. */
	if (broken != NULL && blx__job_broken_invariant(NULL, before) == NULL &&
		!blx__job_lacks_numbers(before)) {
		IMPOSSIBLE(broken);
	}
}
