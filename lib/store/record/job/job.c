/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/job/job.h"

#include "core/base/assert.h"
#include "core/base/crc32c.h"
#include "core/base/format.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "store/kv/path.h"
#include "store/record/job/args.h"
#include "store/record/service/definition.h"
#include "store/record/table/label.h"
#include "store/record/cluster/settings.h"
#include "store/record/table/types_impl.h"

#include <stdio.h>
#include <string.h>

#define YEAR_MS (365 * DAY_MS)

/* ---- tables --------------------------------------------------------------------- */

const char *const blx__run_states[] = {"Queued", "Starting", "Running", "Succeeded", "Failed",
	"TimedOut", "Stopped", "Replaced", "Lost", NULL};
static const char *const causes[] = {"Calendar", "Operator", "Definition", NULL};
static const char *const overlaps[] = {"skip", "queue", "replace", NULL};
static const char *const misses[] = {"run", "skip", NULL};

static const struct blx__field run_fields[] = {
	{COUNTER(struct blx__run, number)},
	{ENUM(struct blx__run, state, blx__run_states), ALWAYS},
	{ENUM(struct blx__run, ending, blx__run_states)},
	{ENUM(struct blx__run, cause, causes), ALWAYS},
	{TIME(struct blx__run, due_at)},
	{TIME(struct blx__run, started_at)},
	{TIME(struct blx__run, ended_at)},
	{TEXT(struct blx__run, node)},
	{COUNTER(struct blx__run, token)},
	{INTEGER(struct blx__run, exit_status, 0, 255)},
	{TEXT(struct blx__run, detail)},
	{WORDS(struct blx__run, args), .since = BLX__FORMAT_RUN_ARGS},
	{INTEGER(struct blx__run, retried, 0, BLX__JOB_RETRIES_MAX), .since = BLX__FORMAT_RUN_ARGS},
	{INTEGER(struct blx__run, retries_left, 0, BLX__JOB_RETRIES_MAX),
		.since = BLX__FORMAT_RUN_ARGS},
	{TIME(struct blx__run, retry_at), .since = BLX__FORMAT_RUN_ARGS},
};

const struct blx__record blx__run_record = PART("a run", struct blx__run, run_fields);

static const struct blx__field digest_fields[] = {
	{COUNTER(struct blx__run_digest, run)},
	{COUNTER(struct blx__run_digest, digest)},
};

static const struct blx__record digest_record =
	PART("the digest of a run", struct blx__run_digest, digest_fields);

static const struct blx__field job_fields[] = {
	{TEXT(struct blx__job, calendar), .is_omitted = true, .is_parsed = true,
		DEFINED("A calendar event of systemd.time(7), in UTC unless it names a time zone. "
			"Default: the job runs once.")},
	{TEXT(struct blx__job, zone_rule)},
	{DURATION(struct blx__job, timeout, 0, YEAR_MS), .option = "run-timeout",
		DEFINED("A run is stopped after this long. Default: never.")},
	{ENUM(struct blx__job, overlap, overlaps), DEFINED("What a due time does during a run.")},
	{ENUM(struct blx__job, missed, misses),
		DEFINED("Whether missed due times become one run.")},
	{INTEGER(struct blx__job, history, 0, BLX__JOB_HISTORY_MAX), .is_omitted = true,
		DEFINED("Ended runs that are kept. Default: 10.")},
	{INTEGER(struct blx__job, retries, 0, BLX__JOB_RETRIES_MAX), ADDED(BLX__FORMAT_RUN_ARGS),
		DEFINED("Further attempts of a run that fails or is lost. Default: 0.")},
	{BOOL(struct blx__job, suspended), .is_kept = true,
		DEFINED("Only an operator starts a run. Default: the job stays as it is.")},
	{TIME(struct blx__job, handled_until)},
	{BOOL(struct blx__job, is_scheduled)},
	{COUNTER(struct blx__job, last_run)},
	{TIME(struct blx__job, succeeded_at)},
	{COUNTER(struct blx__job, skipped)},
	{TIME(struct blx__job, skipped_at)},
	{OBJECTS(struct blx__job, runs, &blx__run_record)},
	{OBJECTS(struct blx__job, run_digests, &digest_record), ADDED(BLX__FORMAT_CLEARANCES)},
};

const struct blx__record blx__job_record =
	RECORD("a job", BLX__JOBS_DIR, struct blx__job, job_fields);

/* ---- checks --------------------------------------------------------------------- */

bool blx__jobs_are_allowed(const struct blx__tree *tree)
{
	return blx__setting_of(tree, BLX__SETTING_VERSION) >= BLX__FORMAT_JOBS;
}

bool blx__job_key_is(const uint8_t *key, size_t key_len)
{
	return blx__key_is_within(key, key_len, BLX__JOBS_DIR, strlen(BLX__JOBS_DIR));
}

static int check_calendar(const struct blx__job *job, blx_error *error)
{
	blx_error why = BLX_ERROR_INIT;
	struct blx__schedule schedule;

	if (blx__calendar_parse(job->calendar, &schedule.calendar, &why) != 0) {
		return blx__error_set(error, BLX_EINVAL, "calendar \"%.80s\": %.200s",
			job->calendar, why.message);
	}
	if ((schedule.calendar.zone[0] == '\0') != (job->zone_rule[0] == '\0') ||
		!blx__time_zone_parse(job->zone_rule, &schedule.zone)) {
		return blx__error_set(error, BLX_EINVAL,
			"calendar \"%.80s\": its time zone has no usable rule; use UTC",
			job->calendar);
	}
	return 0;
}

/* like NULL: no arguments. */
static bool is_queued_like(const struct blx__run *run, const struct blx__run *like)
{
	return run->state == BLX__RUN_QUEUED &&
	       (like != NULL ? run->args_count == like->args_count &&
				       memcmp(run->args, like->args, sizeof run->args) == 0
			     : run->args_count == 0);
}

static bool repeats_queued_run(const struct blx__job *job, const struct blx__run *run)
{
	for (const struct blx__run *other = job->runs; other < run; other++) {
		if (is_queued_like(other, run)) {
			return true;
		}
	}
	return false;
}

bool blx__job_has_valid_runs(const struct blx__job *job)
{
	size_t queued = 0;
	size_t active = 0;
	bool is_valid = true;

	for (size_t i = 0; i < job->runs_count; i++) {
		const struct blx__run *run = &job->runs[i];

		queued += run->state == BLX__RUN_QUEUED;
		active += run->state != BLX__RUN_QUEUED && !blx__run_has_ended(run);
		is_valid = is_valid && (run->ending == 0 || run->ending > BLX__RUN_SUCCEEDED) &&
			   (run->state != BLX__RUN_QUEUED || !repeats_queued_run(job, run)) &&
			   run->retried + run->retries_left <= BLX__JOB_RETRIES_MAX &&
			   (run->retry_at == 0 || run->state == BLX__RUN_STARTING);
	}
	return queued <= BLX__JOB_QUEUE_MAX && active <= 1 && is_valid;
}

bool blx__job_lacks_numbers(const struct blx__job *job)
{
	return job->last_run == COUNTER_MAX;
}

int blx__job_check(const struct blx__job *job, blx_error *error)
{
	if (!blx__job_has_valid_runs(job)) {
		return blx__error_set(
			error, BLX_EINVAL, "a job: the states of its runs are impossible");
	}
	if (!blx__job_args_fit(job, NULL)) {
		return blx__error_set(error, BLX_EINVAL,
			"a job: the runs that have not ended have more than %zu bytes of arguments",
			BLX__JOB_ARGS_BYTES_MAX);
	}
	return job->calendar[0] != '\0' ? check_calendar(job, error) : 0;
}

static int check_value(const struct blx__txn_line *put, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__job *job = blx__malloc(sizeof *job);
	size_t at = sizeof BLX__JOBS_DIR;
	int rv;

	if (job == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "a job: out of memory");
	}
	if (put->key_len <= at || put->kind == BLX__TXN_PUT_WHILE ||
		memchr(put->key + at, BLX__KEY_SEPARATOR, put->key_len - at) != NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"a job is a value without conditions at /" BLX__JOBS_DIR "/NAME");
	}
	rv = blx__record_decode(&blx__job_record, put->value, put->value_len, job, error);
	blx__free(job->extra);
	return rv != 0 ? rv : blx__job_check(job, error);
}

int blx__job_put_check(const struct blx__txn_line *put, blx_error *error)
{
	char path[BLX__PATH_TEXT_SIZE];
	blx_error why = BLX_ERROR_INIT;
	int rv = blx__job_key_is(put->key, put->key_len) ? check_value(put, &why) : 0;

	if (rv == 0) {
		return 0;
	}
	(void)blx__key_label(put->key, put->key_len, path);
	return blx__error_set(error, rv, "%.80s: %.300s", path, why.message);
}

/* ---- due times ------------------------------------------------------------------ */

bool blx__job_schedule(const struct blx__job *job, struct blx__schedule *ret_schedule)
{
	return blx__calendar_parse(job->calendar, &ret_schedule->calendar, NULL) == 0 &&
	       blx__time_zone_parse(job->zone_rule, &ret_schedule->zone);
}

int64_t blx__schedule_next(const struct blx__schedule *schedule, int64_t after_ns)
{
	return blx__calendar_next(&schedule->calendar, &schedule->zone, after_ns / BLX__NS_PER_S) *
	       BLX__NS_PER_S;
}

int64_t blx__job_next(const struct blx__job *job)
{
	struct blx__schedule schedule;

	return !job->suspended && blx__job_schedule(job, &schedule)
		       ? blx__schedule_next(&schedule, job->handled_until)
		       : 0;
}

/* ---- runs ----------------------------------------------------------------------- */

static struct blx__run *find_run(struct blx__job *job, int from, int to)
{
	for (size_t i = 0; i < job->runs_count; i++) {
		if (job->runs[i].state >= from && job->runs[i].state <= to) {
			return &job->runs[i];
		}
	}
	return NULL;
}

struct blx__run *blx__job_active(struct blx__job *job)
{
	return find_run(job, BLX__RUN_STARTING, BLX__RUN_RUNNING);
}

struct blx__run *blx__job_queued(struct blx__job *job)
{
	return find_run(job, BLX__RUN_QUEUED, BLX__RUN_QUEUED);
}

struct blx__run *blx__job_queued_like(struct blx__job *job, const struct blx__run *like)
{
	for (size_t i = 0; i < job->runs_count; i++) {
		if (is_queued_like(&job->runs[i], like)) {
			return &job->runs[i];
		}
	}
	return NULL;
}

bool blx__job_queue_is_full(const struct blx__job *job)
{
	size_t queued = 0;

	for (size_t i = 0; i < job->runs_count; i++) {
		queued += job->runs[i].state == BLX__RUN_QUEUED;
	}
	return queued >= BLX__JOB_QUEUE_MAX;
}

/* Returns the index of the last failure that no success follows; runs_count: there is none. */
static size_t standing_failure(const struct blx__job *job)
{
	for (size_t i = job->runs_count; i-- > 0;) {
		if (job->runs[i].state == BLX__RUN_SUCCEEDED) {
			break;
		}
		if (blx__run_has_failed(&job->runs[i])) {
			return i;
		}
	}
	return job->runs_count;
}

bool blx__job_is_failing(const struct blx__job *job)
{
	return standing_failure(job) < job->runs_count;
}

/* started_with is as in the service; 0: the present definition. */
static int64_t digest_of(const struct blx__service *service, int64_t started_with)
{
	int64_t command = started_with != 0 ? started_with : blx__service_command_digest(service);

	return 1 + (int64_t)blx__crc32c((uint32_t)command, service->unit, strlen(service->unit));
}

/* A calendar or the arguments of a run ask for work whatever the definition is. */
int64_t blx__job_supersedable(const struct blx__job *job, const struct blx__run *run)
{
	return job->calendar[0] == '\0' && blx__run_has_failed(run) && run->args_count == 0
		       ? blx__job_digest_of(job, run)
		       : 0;
}

int64_t blx__job_definition(const struct blx__service *service)
{
	return digest_of(service, 0);
}

int64_t blx__run_definition(const struct blx__run *run, const struct blx__service *service)
{
	return digest_of(service, run->state == BLX__RUN_RUNNING ? service->started_with : 0);
}

int64_t blx__job_digest_of(const struct blx__job *job, const struct blx__run *run)
{
	for (size_t i = 0; i < job->run_digests_count; i++) {
		if (job->run_digests[i].run == run->number) {
			return job->run_digests[i].digest;
		}
	}
	return 0;
}

void blx__job_set_digest(struct blx__job *job, const struct blx__run *run, int64_t digest)
{
	struct blx__run_digest kept[BLX__JOB_RUNS_MAX];
	size_t count = 0;

	PRE(run >= job->runs && run < job->runs + job->runs_count);

	for (const struct blx__run *each = job->runs; each < job->runs + job->runs_count; each++) {
		int64_t own = each == run ? digest : blx__job_digest_of(job, each);

		if (own != 0) {
			kept[count++] = (struct blx__run_digest){each->number, own};
		}
	}
	memcpy(job->run_digests, kept, count * sizeof kept[0]);
	job->run_digests_count = count;
}

const struct blx__run *blx__job_definition_run(
	const struct blx__job *job, const struct blx__service *service)
{
	int64_t present = digest_of(service, 0);

	for (size_t i = job->runs_count; i-- > 0;) {
		const struct blx__run *run = &job->runs[i];
		int64_t digest = blx__job_digest_of(job, run);

		if (!blx__run_has_ended(run) || digest == present) {
			return run;
		}
		/* Below cluster version 7 a run has no digest, but the service has that of the
		 * last one. A run that was stopped in the queue has none either. */
		if (digest == 0 && i + 1 == job->runs_count &&
			(run->state != BLX__RUN_SUCCEEDED ||
				digest_of(service, service->started_with) == present)) {
			return run;
		}
	}
	return NULL;
}

/* The failure is kept in addition to the history, because a run that has just ended must stay for
 * those who wait for it. The longest history has no space for that, and loses its oldest other run.
 * A run that has just ended may be the oldest one, if later ones were stopped in the queue.
 * The history is shorter if its runs have too many bytes. */
void blx__job_trim(struct blx__job *job)
{
	int64_t history = job->history > 0 ? job->history : BLX__JOB_HISTORY;
	size_t failure = standing_failure(job);
	int64_t surplus = -history;
	size_t bytes = 0;
	size_t kept = 0;

	for (size_t i = 0; i < job->runs_count; i++) {
		surplus += blx__run_has_ended(&job->runs[i]);
		bytes += blx__run_bytes(&job->runs[i]);
	}
	for (size_t i = 0; i < job->runs_count; i++) {
		bool stays = i == failure || !blx__run_has_ended(&job->runs[i]);

		surplus -= i == failure && history < BLX__JOB_HISTORY_MAX;
		if (stays || (surplus-- <= 0 && bytes <= BLX__JOB_RUNS_BYTES_MAX) ||
			job->runs[i].has_just_ended) {
			memmove(&job->runs[kept++], &job->runs[i], sizeof job->runs[0]);
		} else {
			bytes -= blx__run_bytes(&job->runs[i]);
		}
	}
	job->runs_count = kept;
}

struct blx__run *blx__job_queue(struct blx__job *job, int cause, int64_t due_at)
{
	PRE(!blx__job_queue_is_full(job));

	blx__job_trim(job);
	INVARIANT(job->runs_count < COUNT(job->runs)); /* blx__job_check() */
	job->last_run += job->last_run < COUNTER_MAX;
	job->runs[job->runs_count] =
		(struct blx__run){.number = job->last_run, .cause = cause, .due_at = due_at};
	return &job->runs[job->runs_count++];
}

void blx__run_stop(struct blx__run *run, int state, const char *detail, int64_t time_ns)
{
	PRE(!blx__run_has_ended(run));

	if (state != BLX__RUN_FAILED && state != BLX__RUN_LOST) {
		run->retries_left = 0;
	}
	if (run->state == BLX__RUN_QUEUED) {
		run->state = state;
		run->ended_at = time_ns;
		run->has_just_ended = true;
	} else if (run->ending == 0) {
		run->ending = state;
	} else {
		return;
	}
	(void)snprintf(run->detail, sizeof run->detail, "%s", detail);
	blx__text_cut_whole(run->detail);
}
