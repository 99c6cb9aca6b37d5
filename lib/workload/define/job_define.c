/* SPDX-License-Identifier: Apache-2.0 */
/* The hooks of jobs (kinds.h). Those of services plan the job's service. */
#include "workload/define/job.h"

#include "client/kit/change.h"
#include "core/base/mem.h"
#include "core/os/fd.h"
#include "store/record/job/args.h"
#include "store/record/service/driver_name.h"
#include "store/record/table/defined.h"
#include "store/record/table/encode.h"
#include "store/record/table/value.h"
#include "workload/define/service.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define ZONE_CHARS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/_+-"

/* ---- the record ----------------------------------------------------------------- */

int blx__job_read(const void *value, size_t len, struct blx__job *ret_job, blx_error *error)
{
	int rv = blx__record_decode(&blx__job_record, value, len, ret_job, error);

	return rv != 0 ? rv : blx__job_check(ret_job, error);
}

int blx__job_decoded(struct blx__edit *edit,
	int (*step)(struct blx__edit *edit, struct blx__job *jobs, blx_error *error),
	blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__job *jobs = blx__calloc(2, sizeof *jobs);
	const struct blx__guarded_item *item = &edit->write.items[0];
	int rv;

	if (jobs == NULL) {
		return blx__edit_no_memory(error);
	}
	rv = item->stored != NULL ? blx__job_read(item->stored, item->len, jobs, error) : 0;
	if (rv == 0) {
		rv = step(edit, jobs, error);
	}
	blx__free(jobs[0].extra);
	return rv;
}

int blx__job_store(struct blx__edit *edit, struct blx__job *job, blx_error *error)
{
	blx__job_trim(job);
	edit->write.items[0].text = blx__record_encode(&blx__job_record, job, NULL);
	return edit->write.items[0].text != NULL ? 0 : blx__edit_no_memory(error);
}

static int compare(struct blx__edit *edit, const struct blx__job *before,
	const struct blx__job *after, blx_error *error)
{
	return blx__edit_compare(edit, &blx__job_record, "zone_rule", before, after, error);
}

/* ---- the calendar --------------------------------------------------------------- */

/* Reads the last line of the zone's file. False: there is none. */
static bool read_zone_rule(const char *zone, char ret_rule[BLX_NAME_SIZE])
{
	const char *dir = secure_getenv("TZDIR");
	char tail[BLX_NAME_SIZE + 1];
	char path[1024];
	const char *line;
	ssize_t len = 0;
	int fd;

	(void)snprintf(path, sizeof path, "%s/%s", dir != NULL ? dir : "/usr/share/zoneinfo", zone);
	fd = zone[strspn(zone, ZONE_CHARS)] == '\0' ? blx__fd_open(path, O_RDONLY | O_CLOEXEC, 0)
						    : -1;
	if (fd < 0) {
		return false;
	}
	if (read(fd, tail, 4) == 4 && memcmp(tail, "TZif", 4) == 0 &&
		lseek(fd, -(off_t)sizeof tail, SEEK_END) >= 0) {
		len = read(fd, tail, sizeof tail);
	}
	(void)close(fd);
	line = len > 1 && tail[len - 1] == '\n' ? memrchr(tail, '\n', (size_t)len - 1) : NULL;
	if (line != NULL) {
		(void)snprintf(
			ret_rule, BLX_NAME_SIZE, "%.*s", (int)(tail + len - line - 2), line + 1);
	}
	return line != NULL;
}

/* A host that lacks the zone's file can still change the other fields. */
static int take_calendar(const struct blx__job *before, struct blx__job *job, blx_error *error)
{
	bool is_same = strcmp(job->calendar, before->calendar) == 0;
	struct blx__schedule schedule;

	if (!is_same) {
		job->zone_rule[0] = '\0';
		job->is_scheduled = 0;
	}
	if (blx__calendar_parse(job->calendar, &schedule.calendar, NULL) == 0 &&
		schedule.calendar.zone[0] != '\0' &&
		!read_zone_rule(schedule.calendar.zone, job->zone_rule) && !is_same) {
		return blx__error_set(error, BLX_EINVAL,
			"calendar: this host knows no time zone \"%s\"; see \"timedatectl "
			"list-timezones\"",
			schedule.calendar.zone);
	}
	if (blx__job_check(job, error) != 0) {
		return BLX_EINVAL;
	}
	return blx__job_schedule(job, &schedule) && blx__schedule_next(&schedule, 0) == 0
		       ? blx__error_set(error, BLX_EINVAL, "calendar: there is no such date")
		       : 0;
}

/* ---- the job's own fields ------------------------------------------------------- */

/* job borrows the extra of before. */
static int take_own_fields(const struct blx__edit *edit, const struct blx__job *before,
	struct blx__job *job, blx_error *error)
{
	json_t *record = blx__record_write(&blx__job_record, before, NULL);
	int rv = record != NULL ? blx__edit_take_own(edit, record, error)
				: blx__edit_no_memory(error);

	rv = rv != 0 ? rv : blx__record_check_added(&blx__job_record, record, error);
	if (rv == 0) {
		rv = blx__record_read(&blx__job_record, record, job, error);
	}
	json_decref(record);
	blx__free(job->extra);
	job->extra = before->extra;
	job->history = job->history != BLX__JOB_HISTORY ? job->history : 0;
	job->is_scheduled = job->is_scheduled && job->suspended >= before->suspended;
	blx__calendar_respell(job->calendar);
	return rv != 0 ? rv : take_calendar(before, job, error);
}

/* ---- the hooks ------------------------------------------------------------------ */

/* Returns the name of what the definition has, and that of a job cannot have; NULL: nothing. */
static const char *find_forbidden(const struct blx__service *service)
{
	BLX__DEFINED_FOREACH (field, blx__record_of(BLX_RECORD_SERVICE)) {
		if (field->is_not_of_job && !blx__field_has_default(field, service)) {
			return field->name;
		}
	}
	if (service->without_quorum == BLX_WITHOUT_QUORUM_STAY) {
		return "without_quorum: stay";
	}
	return blx__manager_driver(service->manager) != NULL ? "manager: driver" : NULL;
}

int blx__job_kind_check(struct blx__edit *edit, blx_error *error)
{
	const char *forbidden = find_forbidden(&edit->from->service);

	if (json_object_get(edit->own, "wanted") != NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"job %s: wanted: a job has \"suspended\" instead", edit->name);
	}
	if (json_object_get(edit->own, "run") != NULL &&
		!json_is_boolean(json_object_get(edit->own, "run"))) {
		return blx__error_set(
			error, BLX_EINVAL, "job %s: \"run\" must be true or false", edit->name);
	}
	if (blx__command_check_args(edit->name, &edit->from->service, error) != 0) {
		return BLX_EINVAL;
	}
	return forbidden != NULL
		       ? blx__error_set(error, BLX_EINVAL, "job %s: a job cannot have \"%s\"",
				 edit->name, forbidden)
		       : blx__service_kind_check(edit, error);
}

/* Plans the stop of the changed service, if it waits for a host's claim. ret_waits: it does. */
static int stop_unclaimed(struct blx__edit *edit, bool *ret_waits, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__service *service = blx__calloc(1, sizeof *service);
	struct blx__guarded_item *item = blx__edit_item(edit);
	BLX__CLEANUP_FREE char *planned = item->text;
	int rv;

	item->text = NULL;
	if (service == NULL) {
		return blx__edit_no_memory(error);
	}
	rv = blx__record_parse(BLX_RECORD_SERVICE, planned, strlen(planned), service, error);
	*ret_waits = rv == 0 && service->job_state == BLX__JOB_PENDING;
	if (*ret_waits) {
		blx__service_set_wanted(service, BLX_SERVICE_STOPPED);
	}
	rv = rv != 0 ? rv : blx__record_dump(BLX_RECORD_SERVICE, service, &item->text, error);
	blx__record_clear(BLX_RECORD_SERVICE, service);
	return rv;
}

/* Each attempt executes the present definition, which gets a run of its own or none. So the active
 * run must begin no further attempt, whatever has caused it. A claim depends on the service's
 * revision, and therefore comes before this transaction or not at all. */
static int supersede_run(struct blx__edit *edit, struct blx__job *job, blx_error *error)
{
	struct blx__run *run = blx__job_active(job);
	bool waits = false;
	int rv;

	if (run == NULL || blx__edit_item(edit)->text == NULL) {
		return 0;
	}
	rv = stop_unclaimed(edit, &waits, error);
	run->retries_left = 0;
	if (rv == 0 && (waits || run->retry_at != 0)) {
		blx__run_stop(run, BLX__RUN_REPLACED, "the job was defined again", blx__wall_ns());
	}
	return rv;
}

/* A run that is queued already serves, because it will execute the new definition. */
static int run_once(struct blx__edit *edit, struct blx__job *job, blx_error *error)
{
	if (blx__job_queued_like(job, NULL) == NULL) {
		if (blx__job_queue_is_full(job)) {
			return 0;
		}
		(void)blx__job_queue(job, BLX__RUN_BY_DEFINITION, blx__wall_ns());
	}
	return supersede_run(edit, job, error);
}

/* The definition has run before, and a run that waits would execute it again. */
static int forgo_run(struct blx__edit *edit, struct blx__job *job, blx_error *error)
{
	struct blx__run *queued = blx__job_queued_like(job, NULL);

	if (queued != NULL) {
		blx__run_stop(
			queued, BLX__RUN_REPLACED, "the job was defined again", blx__wall_ns());
	}
	return supersede_run(edit, job, error);
}

static bool has_ended_run(const struct blx__job *job, int64_t definition)
{
	for (size_t i = 0; i < job->runs_count; i++) {
		if (blx__run_has_ended(&job->runs[i]) &&
			blx__job_digest_of(job, &job->runs[i]) == definition) {
			return true;
		}
	}
	return false;
}

/* Finds the last success in "past" that counts for the definition. One without a digest is from
 * before cluster version 7. A client has written the list, so an invalid run counts as absent. */
static bool find_success(const json_t *past, const struct blx__job *job, int64_t definition,
	struct blx__run *ret_run, int64_t *ret_digest)
{
	for (size_t i = json_array_size(past); i-- > 0;) {
		const json_t *success = json_array_get(past, i);
		int64_t digest = json_integer_value(json_object_get(success, "digest"));
		json_t *run = json_object_get(success, "run");

		if (run != NULL && blx__record_read(&blx__run_record, run, ret_run, NULL) == 0 &&
			ret_run->state == BLX__RUN_SUCCEEDED &&
			(job->calendar[0] != '\0' || digest == definition || digest == 0)) {
			*ret_digest = digest > 0 ? digest : definition;
			return true;
		}
	}
	return false;
}

/* Returns a success to a history that has lost it, by a removal or by its limit. So what is after
 * the job starts as it did, and nothing asks for the run again. */
static int restore_success(struct blx__edit *edit, struct blx__job *job, blx_error *error)
{
	const json_t *past = json_object_get(edit->own, "past");
	const char *planned = blx__edit_item(edit)->text;
	BLX__CLEANUP_FREE struct blx__service *service = NULL;
	struct blx__run success = {.state = BLX__RUN_SUCCEEDED};
	struct blx__run *run;
	int64_t definition;
	int64_t digest;
	int rv;

	if (past == NULL || planned == NULL || blx__job_queue_is_full(job) ||
		(job->calendar[0] != '\0' && job->succeeded_at != 0)) {
		return 0;
	}
	service = blx__calloc(1, sizeof *service);
	if (service == NULL) {
		return blx__edit_no_memory(error);
	}
	rv = blx__record_parse(BLX_RECORD_SERVICE, planned, strlen(planned), service, error);
	definition = blx__run_definition(&success, service);
	blx__record_clear(BLX_RECORD_SERVICE, service);
	if (rv != 0 || has_ended_run(job, definition) ||
		!find_success(past, job, definition, &success, &digest)) {
		return rv;
	}
	if (success.ended_at == 0) { /* the caller only knows that it has succeeded */
		success.due_at = success.started_at = success.ended_at = blx__wall_ns();
	}
	run = blx__job_queue(job, BLX__RUN_BY_DEFINITION, success.due_at);
	run->state = BLX__RUN_SUCCEEDED;
	run->started_at = success.started_at;
	run->ended_at = success.ended_at;
	blx__job_set_digest(job, run, digest);
	memcpy(run->node, success.node, sizeof run->node);
	(void)snprintf(run->detail, sizeof run->detail, "%s",
		success.detail[0] != '\0' ? success.detail : "a rollback has restored this run");
	job->succeeded_at = run->ended_at > job->succeeded_at ? run->ended_at : job->succeeded_at;
	return 0;
}

/* A job without a calendar runs when it is new, and when its service changes. One that takes
 * arguments waits for them. */
static int merge_into(struct blx__edit *edit, struct blx__job *jobs, blx_error *error)
{
	struct blx__job *job = &jobs[1];
	int rv = take_own_fields(edit, &jobs[0], job, error);

	if (rv == 0) {
		rv = blx__service_kind_merge(edit, error);
	}
	if (rv != 0) {
		return rv;
	}
	if (job->calendar[0] == '\0' && !job->suspended &&
		!blx__command_takes_args(&edit->from->service) &&
		(!edit->exists || json_object_size(edit->diff) > 0)) {
		rv = json_is_false(json_object_get(edit->own, "run")) ? forgo_run(edit, job, error)
								      : run_once(edit, job, error);
	}
	rv = rv != 0 ? rv : restore_success(edit, job, error);
	rv = rv != 0 ? rv : compare(edit, edit->exists ? &jobs[0] : NULL, job, error);
	return rv != 0 || (edit->exists && json_object_size(edit->diff) == 0)
		       ? rv
		       : blx__job_store(edit, job, error);
}

int blx__job_kind_merge(struct blx__edit *edit, blx_error *error)
{
	return blx__job_decoded(edit, merge_into, error);
}

/* The store lets the service go only after the job, which is the first item. */
static int remove_loaded(struct blx__edit *edit, struct blx__job *jobs, blx_error *error)
{
	int rv;

	if (blx__job_active(jobs) != NULL) {
		return blx__error_set(error, BLX_ECONFLICT,
			"it can only be removed between two runs; run \"blixard job suspend %s\" "
			"and \"blixard job stop --wait %s\" first",
			edit->name, edit->name);
	}
	rv = blx__service_kind_remove(edit, error);
	edit->write.items[0].is_deleted = edit->exists;
	return rv != 0 || !edit->exists ? rv : compare(edit, jobs, NULL, error);
}

int blx__job_kind_remove(struct blx__edit *edit, blx_error *error)
{
	return blx__job_decoded(edit, remove_loaded, error);
}
