/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The decider for jobs (job/job.h). It turns due times into runs, starts the job's service for a
 * run, and stops it afterwards. The other deciders place and fence that service like any other.
 *
 *	run          Queued --> Starting --> Running --> Succeeded, Failed, Lost, ...
 *	job_state               Pending      Claimed     Succeeded, Failed, Lost
 *	written by              this file    the host (decide/run.h)
 *
 * A run with retries goes back to Starting when an attempt fails or is lost. Each attempt starts
 * like a run.
 *
 * Each step is one transaction that depends on the revisions of both records. A due time becomes a
 * run in the transaction that moves handled_until beyond it, so neither another leader nor another
 * clock finds it again. A recovery may lose that transaction, so it clears is_scheduled, and the
 * due times until then start nothing. A run starts only when the service is known to run nowhere.
 */
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "workload/leader/decide/deciders.h"
#include "workload/leader/decide/place/program.h"
#include "workload/leader/decide/scene/settled.h"
#include "store/kv/path.h"
#include "store/record/job/args.h"
#include "store/record/rule/invariants.h"
#include "store/record/table/replace.h"
#include "store/record/rule/rule.h"
#include "store/record/service/explanation.h"
#include "store/record/service/clearance.h"
#include "workload/leader/decide/recovery.h"

#include <stdio.h>
#include <string.h>

/* A due time counts as missed when it is this old. It is also the accuracy of systemd's timers. */
#define MISSED_NS (60 * BLX__NS_PER_S)

/* The most skipped due times that one step counts. */
#define COUNTED_MAX 1000

/* A run fails if its service stays this long on a host that cannot start it. The hosts also have
 * this long to retry the download of its program. */
#define UNSTARTABLE_NS (10 * BLX__NS_PER_S)

/* The pause before a retry doubles up to this. */
#define RETRY_PAUSE_MAX_S 120

/* One job in one look. */
struct step {
	const struct blx__scene *scene;
	struct blx__hand hand;
	struct blx__service *service; /* of the hand; NULL: the job has lost its service */
	struct blx__job job;
	struct blx__job stored; /* it borrows its extra from job */
	bool changes_job;
	bool changes_service;
};

/* True if the service runs nowhere, and the other deciders are done with it. */
static bool is_idle(const struct blx__service *service)
{
	return service->wanted != BLX_SERVICE_RUNNING && service->node[0] == '\0' &&
	       service->state == BLX_SERVICE_STOPPED && blx__service_is_at_rest(service);
}

/* ---- the active run ------------------------------------------------------------- */

static void stop_run(struct step *step, struct blx__run *run, int state, const char *detail)
{
	step->changes_job |= run->ending == 0 || run->retries_left > 0;
	blx__run_stop(run, state, detail, step->scene->time_ns);
}

/* detail NULL: that of stop_run(). */
static void end_run(struct step *step, struct blx__run *run, int state, const char *detail)
{
	if (step->service != NULL && blx__clearances_are_allowed(step->scene->tree)) {
		blx__job_set_digest(&step->job, run, blx__run_definition(run, step->service));
	}
	run->state = state;
	run->ending = 0;
	run->retries_left = 0;
	run->retry_at = 0;
	run->ended_at = step->scene->time_ns;
	run->has_just_ended = true;
	if (detail != NULL) {
		(void)snprintf(run->detail, sizeof run->detail, "%s", detail);
	}
	if (state == BLX__RUN_SUCCEEDED) {
		step->job.succeeded_at = run->ended_at;
	}
	step->changes_job = true;
}

/* The next attempt and the next run then prefer another node. */
static void blame_node(struct step *step, const char *detail)
{
	step->changes_service |=
		blx__hand_note_failure(&step->hand, step->hand.service->seen_node, detail);
}

/* Like end_run(), unless another attempt follows. A loss says nothing about the job on its node. */
static void end_attempt(struct step *step, struct blx__run *run, int state, const char *detail)
{
	int64_t pause_s = run->retried < 7 ? INT64_C(1) << run->retried : RETRY_PAUSE_MAX_S;
	char text[2 * BLX__DETAIL_MAX];

	if (run->state == BLX__RUN_RUNNING &&
		(state == BLX__RUN_FAILED || state == BLX__RUN_TIMED_OUT)) {
		blame_node(step, detail != NULL ? detail : run->detail);
	}
	if (run->retries_left == 0 || (state != BLX__RUN_FAILED && state != BLX__RUN_LOST)) {
		end_run(step, run, state, detail);
		return;
	}
	run->state = BLX__RUN_STARTING;
	run->ending = 0;
	run->exit_status = 0;
	run->retried++;
	run->retries_left--;
	run->retry_at = step->scene->time_ns + pause_s * BLX__NS_PER_S;
	(void)snprintf(text, sizeof text, "attempt %lld %s: %s", (long long)run->retried,
		state == BLX__RUN_LOST ? "was lost" : "has failed",
		detail != NULL ? detail : run->detail);
	(void)snprintf(run->detail, sizeof run->detail, "%.*s", BLX__DETAIL_MAX - 1, text);
	blx__text_cut_whole(run->detail);
	step->changes_job = true;
}

/* What a host has seen counts before a stop that came too late. */
static void take_outcome(struct step *step, struct blx__run *run)
{
	const struct blx__service *service = step->service;

	if (service->job_state == BLX__JOB_SUCCEEDED) {
		end_run(step, run, BLX__RUN_SUCCEEDED, "");
	} else if (service->job_state == BLX__JOB_FAILED) {
		run->exit_status = service->job_exit;
		end_attempt(step, run, BLX__RUN_FAILED, service->detail);
	} else if (run->ending != 0 && run->ending != BLX__RUN_LOST) {
		end_attempt(step, run, run->ending, NULL);
	} else {
		end_attempt(step, run, BLX__RUN_LOST, service->detail);
	}
}

/* True if the owner cannot start the unit, and the service will not move to a host that can. */
static bool is_unstartable(const struct step *step)
{
	const struct blx__service *service = step->service;
	char node[BLX_NAME_SIZE];
	struct blx__why why;

	if (service->owner[0] == '\0' || service->seen != BLX_SERVICE_FAILED) {
		return false;
	}
	return step->scene->time_ns - service->timestamp >= UNSTARTABLE_NS ||
	       (!blx__hand_choose(&step->hand, service->owner, node, &why) &&
		       why.reason == BLX_REASON_NO_PLACE);
}

/* No retry would help. */
static void refuse_args(struct step *step, struct blx__run *run)
{
	stop_run(step, run, BLX__RUN_FAILED, blx__run_args_fault(run, step->service));
	run->retries_left = 0;
}

/* The timeout is that of the whole run, with all its attempts. */
static bool is_overdue(const struct step *step, const struct blx__run *run)
{
	int64_t timeout_ns = step->job.timeout * BLX__NS_PER_MS;

	return timeout_ns > 0 && step->scene->time_ns - run->started_at >= timeout_ns;
}

/* A run that no host has claimed fails over like a service. A claimed one may have had effects. */
static void judge_run(struct step *step, struct blx__run *run)
{
	const struct blx__service *service = step->service;
	bool is_claimed = service->job_state == BLX__JOB_CLAIMED;
	char text[2 * BLX__DETAIL_MAX];

	if (service->wanted != BLX_SERVICE_RUNNING) {
		stop_run(step, run, BLX__RUN_STOPPED, "an operator has stopped its service");
	} else if (is_claimed && service->owner[0] == '\0') {
		stop_run(step, run, BLX__RUN_LOST,
			service->detail[0] != '\0' ? service->detail
						   : "it was taken from its node");
	} else if (is_claimed && blx__scene_is_lost(step->scene, service->owner)) {
		stop_run(step, run, BLX__RUN_LOST, "its host was lost");
	} else if (is_overdue(step, run)) {
		(void)snprintf(text, sizeof text, "it has not %s within its timeout%s%s",
			is_claimed ? "ended" : "started", service->detail[0] != '\0' ? ": " : "",
			service->detail);
		stop_run(step, run, BLX__RUN_TIMED_OUT, text);
	} else if (!is_claimed && is_unstartable(step)) {
		(void)snprintf(text, sizeof text, "%s cannot start it: %s", service->owner,
			service->detail);
		stop_run(step, run, BLX__RUN_FAILED, text);
		blame_node(step, service->detail);
	} else if (!is_claimed && step->scene->time_ns - run->started_at >= UNSTARTABLE_NS &&
		   blx__program_is_unobtainable(&step->hand, text)) {
		stop_run(step, run, BLX__RUN_FAILED, text);
	} else if (blx__run_args_fault(run, service) != NULL && run->state == BLX__RUN_STARTING) {
		refuse_args(step, run); /* the job was defined again */
	}
}

/* The service still has the outcome of the last attempt. */
static void follow_pause(struct step *step, struct blx__run *run)
{
	char text[2 * BLX__DETAIL_MAX];

	if (run->ending == 0 && is_overdue(step, run)) {
		(void)snprintf(text, sizeof text, "it has not succeeded within its timeout: %s",
			run->detail);
		stop_run(step, run, BLX__RUN_TIMED_OUT, text);
	}
	if (run->ending == 0 && blx__run_args_fault(run, step->service) != NULL) {
		refuse_args(step, run);
	}
	if (run->ending != 0) {
		end_run(step, run, run->ending, NULL);
	}
}

static void follow_run(struct step *step, struct blx__run *run)
{
	const struct blx__service *service = step->service;

	if (service == NULL || service->job_state == BLX__JOB_IDLE) {
		end_run(step, run, BLX__RUN_LOST, "its service was removed");
		return;
	}
	if (run->retry_at != 0) {
		follow_pause(step, run);
		return;
	}
	if (run->state == BLX__RUN_STARTING && service->job_state != BLX__JOB_PENDING) {
		run->state = BLX__RUN_RUNNING;
		run->token = service->epoch;
		memcpy(run->node, service->seen_node, sizeof run->node);
		step->changes_job = true;
	}
	if (service->job_state >= BLX__JOB_SUCCEEDED) {
		take_outcome(step, run);
		return;
	}
	if (run->ending == 0) {
		judge_run(step, run);
	}
	if (is_idle(service)) {
		end_attempt(step, run, run->ending, NULL);
	}
}

/* ---- due times ------------------------------------------------------------------ */

/* Skips the due times up to until_ns. */
static void skip_until(struct step *step, const struct blx__schedule *schedule, int64_t until_ns)
{
	struct blx__job *job = &step->job;
	int64_t due = blx__schedule_next(schedule, job->handled_until);

	for (int i = 0; i < COUNTED_MAX && due != 0 && due <= until_ns; i++) {
		job->skipped++;
		job->skipped_at = step->scene->time_ns;
		job->handled_until = until_ns;
		step->changes_job = true;
		due = blx__schedule_next(schedule, due);
	}
}

/* A run that is being stopped for good does not count as an overlap. */
static void take_due_time(struct step *step, int64_t due)
{
	struct blx__job *job = &step->job;
	struct blx__run *active = blx__job_active(job);
	bool overlaps = active != NULL && (active->ending == 0 || active->retries_left > 0);

	if (overlaps && job->overlap == BLX__OVERLAP_REPLACE) {
		stop_run(step, active, BLX__RUN_REPLACED, "the next run was due");
	}
	if (blx__job_queued_like(job, NULL) == NULL && !blx__job_queue_is_full(job) &&
		!(overlaps && job->overlap == BLX__OVERLAP_SKIP)) {
		(void)blx__job_queue(job, BLX__RUN_BY_CALENDAR, due);
		job->handled_until = due;
		step->changes_job = true;
	}
}

/* The old cluster may have run the due times that a recovered job has not handled. The first one
 * becomes a lost run, which tells the operator, and the others are skipped. */
static void lose_due_times(struct step *step, const struct blx__schedule *schedule)
{
	struct blx__job *job = &step->job;
	int64_t now = step->scene->time_ns;
	int64_t due = blx__schedule_next(schedule, job->handled_until);
	char since[BLX__TIME_SIZE];
	char text[2 * BLX__DETAIL_MAX];

	if (due != 0 && due <= now && !blx__job_queue_is_full(job)) {
		blx__time_format(due, since);
		(void)snprintf(text, sizeof text,
			"the cluster was recovered or promoted: the due times since %.19sZ "
			"were left out, because the old one may have run them",
			since);
		stop_run(step, blx__job_queue(job, BLX__RUN_BY_CALENDAR, due), BLX__RUN_LOST, text);
		job->handled_until = due;
	}
	skip_until(step, schedule, now);
}

/* Of several due times, the first one becomes a run. */
static void follow_calendar(struct step *step)
{
	struct blx__job *job = &step->job;
	int64_t now = step->scene->time_ns;
	struct blx__schedule schedule;
	bool has_due_times = !job->suspended && blx__job_schedule(job, &schedule);
	int64_t due;

	if (!job->is_scheduled) {
		if (has_due_times && blx__recovery_is_open(step->scene) &&
			job->handled_until != 0) {
			lose_due_times(step, &schedule);
		}
		job->is_scheduled = 1;
		job->handled_until = now > job->handled_until ? now : job->handled_until;
		step->changes_job = true;
	}
	if (!has_due_times) {
		return;
	}
	if (job->missed == BLX__MISSED_SKIP) {
		skip_until(step, &schedule, now - MISSED_NS);
	}
	due = blx__schedule_next(&schedule, job->handled_until);
	if (due != 0 && due <= now) {
		take_due_time(step, due);
		skip_until(step, &schedule, now);
	}
}

/* ---- the service ---------------------------------------------------------------- */

static void start_attempt(struct step *step, struct blx__run *run)
{
	struct blx__service *service = step->service;

	PRE(is_idle(service));

	run->retry_at = 0;
	service->wanted = BLX_SERVICE_RUNNING;
	service->job_state = BLX__JOB_PENDING;
	service->job_exit = 0;
	blx__service_forgive(service);
	blx__explanations_clear(service);
	step->changes_job = true;
	step->changes_service = true;
}

static void start_run(struct step *step, struct blx__run *run)
{
	if (blx__run_args_fault(run, step->service) != NULL) {
		refuse_args(step, run);
		return;
	}
	run->state = BLX__RUN_STARTING;
	run->started_at = step->scene->time_ns;
	run->retried = 0;
	run->retries_left = step->job.retries;
	start_attempt(step, run);
}

static void steer_service(struct step *step)
{
	struct blx__service *service = step->service;
	struct blx__run *active = blx__job_active(&step->job);
	struct blx__run *queued = blx__job_queued(&step->job);

	if (service == NULL) {
		if (queued != NULL) {
			stop_run(step, queued, BLX__RUN_FAILED,
				"the job has no service; define the job again");
			step->changes_job = true;
		}
	} else if (service->wanted == BLX_SERVICE_RUNNING &&
		   (active == NULL || active->ending != 0 || active->retry_at != 0)) {
		service->wanted = BLX_SERVICE_STOPPED;
		if (service->owner[0] != '\0' && service->migration[0] == '\0') {
			blx__service_revoke(service);
		}
		step->changes_service = true;
	} else if (active == NULL && queued != NULL && is_idle(service)) {
		start_run(step, queued);
	} else if (active != NULL && active->retry_at != 0 &&
		   active->retry_at <= step->scene->time_ns && is_idle(service)) {
		start_attempt(step, active);
	}
}

/* ---- all jobs ------------------------------------------------------------------- */

static void commit(struct step *step, uint64_t revision, struct blx__moves *moves)
{
	struct blx__hand *hand = &step->hand;
	struct blx__key key;
	int rv = blx__key_child("a job", BLX__JOBS_DIR, hand->name, &key, NULL);

	blx__job_trim(&step->job);
	blx__job_assert_step(&step->stored, &step->job);
	blx__hand_note(hand, rv != 0 ? rv
				     : blx__record_replace(&hand->txn, &blx__job_record, &step->job,
					       key.bytes, key.len, revision));
	if (step->changes_service) {
		blx__hand_end(hand, moves, NULL);
		return;
	}
	blx__hand_rely_on_record(hand, BLX_RECORD_SERVICE, hand->name, hand->revision);
	blx__hand_move(hand, moves, NULL);
	blx__hand_drop(hand);
}

static void decide(struct step *step, const char *name, bool has_service, struct blx__moves *moves)
{
	struct blx__job *job = &step->job;
	uint64_t revision;

	if (blx__scene_read_as(step->scene, &blx__job_record, name, job, &revision) != 0) {
		return;
	}
	if (!has_service) {
		blx__hand_begin_for(&step->hand, step->scene, name);
	} else if (!blx__hand_begin(&step->hand, step->scene, name)) {
		blx__free(job->extra);
		return;
	}
	step->stored = *job;
	step->service =
		has_service && blx__service_is_job(step->hand.service) ? step->hand.service : NULL;
	if (blx__job_active(job) != NULL) {
		follow_run(step, blx__job_active(job));
	}
	follow_calendar(step);
	steer_service(step);
	if (step->changes_job || step->changes_service) {
		commit(step, revision, moves);
	} else {
		blx__hand_drop(&step->hand);
	}
	blx__free(job->extra);
}

bool blx__job_is_settled(const struct blx__scene *scene, const struct blx__scene_job *job,
	const struct blx__scene_service *service)
{
	return !job->is_busy && (job->next_at == 0 || job->next_at > scene->time_ns) &&
	       !(service != NULL && service->is_job && service->wanted == BLX_SERVICE_RUNNING);
}

static bool is_due(const struct blx__scene *scene, const struct blx__scene_job *job,
	const struct blx__scene_service *service)
{
	return (service != NULL ? !service->notes->moved : blx__scene_holds(scene, job->name)) &&
	       !blx__job_is_settled(scene, job, service);
}

void blx__plan_jobs(const struct blx__scene *scene, struct blx__moves *moves)
{
	const struct blx__roll *jobs = &scene->rolls[BLX__SCENE_JOBS];
	const struct blx__scene_job *job;
	size_t passed = 0;

	if (scene->jobs_count == 0 || !blx__jobs_are_allowed(scene->tree)) {
		return;
	}
	/* Half of the moves stay for the services, however many jobs are due. */
	while (moves->count < BLX__MOVES_MAX / 2 &&
		(job = blx__roll_next_due(jobs, scene->notes->next_job, &passed)) != NULL) {
		const struct blx__scene_service *service = blx__scene_service_of(scene, job->name);
		struct step *step =
			is_due(scene, job, service) ? blx__calloc(1, sizeof *step) : NULL;

		if (step != NULL) {
			step->scene = scene;
			decide(step, job->name, service != NULL, moves);
			blx__free(step);
		}
	}
	scene->notes->next_job += passed;
}
