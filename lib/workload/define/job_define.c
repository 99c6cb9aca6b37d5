/* SPDX-License-Identifier: Apache-2.0 */
/* Turns the definition of a job into its record and its service, and removes both. */
#include "workload/api/job.h"

#include "client/handle/client.h"
#include "client/kit/change.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "core/os/fd.h"
#include "store/kv/json.h"
#include "store/record/table/defined.h"
#include "store/record/table/field_text.h"
#include "store/record/table/same.h"
#include "store/record/table/value.h"

#include <blixard/parse.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define ZONE_CHARS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/_+-"

struct change {
	const char *name;
	blx_define_opts job_opts;
	blx_define_opts service_opts;
	blx_error *error;
	bool is_removal;
	struct blx__job before; /* owns its extra */
	struct blx__job after;  /* borrows it */
	char *service;          /* owned, like the rest: the definition of the service */
	json_t *described;      /* as *ret_change has it */
	char *text;             /* the record to write; NULL: none */
};

static int refuse(const struct change *change, int code, const char *field, const char *why)
{
	return blx__error_set(change->error, code, "job %.64s: %s%s%.400s", change->name,
		field != NULL ? field : "", field != NULL ? ": " : "", why);
}

static int no_memory(const struct change *change)
{
	return refuse(change, BLX_ENOMEM, NULL, "out of memory");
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
static int take_calendar(struct change *change)
{
	struct blx__job *job = &change->after;
	bool is_same = strcmp(job->calendar, change->before.calendar) == 0;
	blx_error why = BLX_ERROR_INIT;
	struct blx__schedule schedule;

	if (!is_same) {
		job->zone_rule[0] = '\0';
		job->is_scheduled = 0;
	}
	if (blx__calendar_parse(job->calendar, &schedule.calendar, NULL) == 0 &&
		schedule.calendar.zone[0] != '\0' &&
		!read_zone_rule(schedule.calendar.zone, job->zone_rule) && !is_same) {
		return blx__error_set(change->error, BLX_EINVAL,
			"job %.64s: calendar: this host knows no time zone \"%s\"; see "
			"\"timedatectl "
			"list-timezones\"",
			change->name, schedule.calendar.zone);
	}
	if (blx__job_check(job, &why) != 0) {
		return refuse(change, BLX_EINVAL, NULL, why.message);
	}
	return blx__job_schedule(job, &schedule) && blx__schedule_next(&schedule, 0) == 0
		       ? refuse(change, BLX_EINVAL, "calendar", "there is no such date")
		       : 0;
}

/* ---- the job's own fields ------------------------------------------------------- */

/* Moves a field from the definition to the record. */
static int move_field(
	struct change *change, const struct blx__field *field, json_t *definition, json_t *record)
{
	json_t *given = json_object_get(definition, field->name);
	blx_error why = BLX_ERROR_INIT;
	json_t *value = NULL;
	int rv = 0;

	if (given == NULL || json_is_null(given)) {
		if (!field->is_kept) {
			(void)json_object_del(record, field->name);
		}
	} else if (blx__field_take(field, given, &value, &why) != 0) {
		rv = refuse(change, why.code, NULL, why.message);
	} else if (json_object_set_new(record, field->name, value) != 0) {
		rv = no_memory(change);
	}
	(void)json_object_del(definition, field->name);
	return rv;
}

/* Leaves the fields of the service in the definition. */
static int take_own_fields(struct change *change, json_t *definition)
{
	json_t *record = blx__record_write(&blx__job_record, &change->before, NULL);
	struct blx__job *job = &change->after;
	blx_error why = BLX_ERROR_INIT;
	int rv = record != NULL ? 0 : no_memory(change);

	BLX__DEFINED_FOREACH (field, &blx__job_record) {
		if (rv == 0) {
			rv = move_field(change, field, definition, record);
		}
	}
	if (rv == 0 && blx__record_read(&blx__job_record, record, job, &why) != 0) {
		rv = refuse(change, why.code, NULL, why.message);
	}
	json_decref(record);
	blx__free(job->extra);
	job->extra = change->before.extra;
	job->history = job->history != BLX__JOB_HISTORY ? job->history : 0;
	job->is_scheduled = job->is_scheduled && job->suspended >= change->before.suspended;
	blx__calendar_respell(job->calendar);
	return rv != 0 ? rv : take_calendar(change);
}

static int take_definition(struct change *change, const char *text)
{
	bool is_nomem = false;
	json_t *definition = blx__json_parse(text, strlen(text), JSON_REJECT_DUPLICATES, &is_nomem);
	int rv;

	if (!json_is_object(definition)) {
		rv = is_nomem ? no_memory(change)
			      : refuse(change, BLX_EINVAL, NULL,
					"the definition must be a JSON object");
	} else if (json_object_get(definition, "wanted") != NULL) {
		rv = refuse(change, BLX_EINVAL, "wanted", "a job has \"suspended\" instead");
	} else {
		rv = take_own_fields(change, definition);
	}
	change->service = rv == 0 ? blx__json_text(definition, JSON_COMPACT) : NULL;
	json_decref(definition);
	return rv != 0 || change->service != NULL ? rv : no_memory(change);
}

/* ---- the change ----------------------------------------------------------------- */

/* Sets change->described to the change of the service, and has all of its errors reported. */
static int try_service(struct change *change)
{
	BLX__CLEANUP_FREE char *text = NULL;
	blx_txn *scratch = NULL;
	int rv = blx_txn_create(&scratch) == 0
			 ? blx__txn_define_job_service(scratch, change->name, change->service,
				   &change->service_opts, &text, change->error)
			 : no_memory(change);

	blx_txn_free(scratch);
	if (rv != 0) {
		return rv;
	}
	change->described = text != NULL
				    ? blx__json_loads(text, 0)
				    : json_pack("{s:s, s:s, s:s, s:{}, s:i}", "action", "", "kind",
					      "job", "name", change->name, "fields", "bytes", 0);
	(void)json_object_del(json_object_get(change->described, "fields"), "wanted");
	return change->described != NULL ? 0 : no_memory(change);
}

/* Returns -1 if out of memory. */
static int compare_field(const struct change *change, const char *name, json_t *fields)
{
	const struct blx__field *field = blx__field_find(&blx__job_record, name);

	if (blx__record_same_in(&blx__job_record, &change->before, &change->after,
		    (const char *const[]){name, NULL})) {
		return 0;
	}
	return json_object_set_new(fields, name,
		json_pack("{s:o, s:o}", "from",
			change->job_opts.stored != NULL ? blx__field_write(field, &change->before)
							: json_null(),
			"to",
			!change->is_removal ? blx__field_write(field, &change->after)
					    : json_null()));
}

/* Completes change->described, and sets change->text. */
static int compare_records(struct change *change)
{
	json_t *fields = json_object_get(change->described, "fields");
	bool exists = change->job_opts.stored != NULL;
	struct blx__job *job = &change->after;
	json_t *bytes = json_object_get(change->described, "bytes");
	int rv;

	if (!change->is_removal && job->calendar[0] == '\0' && !job->suspended &&
		(!exists || json_object_size(fields) > 0) && blx__job_queued(job) == NULL) {
		(void)blx__job_queue(job, BLX__RUN_BY_DEFINITION, blx__wall_ns());
	}
	rv = compare_field(change, "zone_rule", fields);
	BLX__DEFINED_FOREACH (field, &blx__job_record) {
		rv |= compare_field(change, field->name, fields);
	}
	if (!change->is_removal && (!exists || json_object_size(fields) > 0)) {
		blx__job_trim(job);
		change->text = blx__record_encode(&blx__job_record, job, NULL);
		rv |= change->text == NULL
			      ? -1
			      : json_integer_set(bytes, json_integer_value(bytes) +
								(json_int_t)strlen(change->text));
	}
	rv |= json_object_set_new(change->described, "action",
		json_string(change->is_removal ? "remove" : (exists ? "change" : "add")));
	return rv == 0 ? 0 : no_memory(change);
}

static int plan_change(struct change *change, const char *definition)
{
	const char *stored = change->job_opts.stored;
	int rv = stored != NULL ? blx__job_decode(change->name, stored, strlen(stored),
					  &change->before, change->error)
				: 0;

	change->is_removal = definition == NULL;
	if (rv == 0 && change->is_removal && blx__job_active(&change->before) != NULL) {
		return blx__error_set(change->error, BLX_ECONFLICT,
			"job %s: it can only be removed between two runs; run \"blixard job "
			"suspend "
			"%s\" and \"blixard job stop --wait %s\" first",
			change->name, change->name, change->name);
	}
	rv = rv != 0 || change->is_removal ? rv : take_definition(change, definition);
	rv = rv != 0 ? rv : try_service(change);
	return rv != 0 ? rv : compare_records(change);
}

/* The store lets the service go only after the job. The transaction keeps its first error. */
static int add_lines(blx_txn *txn, const struct change *change, const char *path)
{
	bool exists = change->job_opts.stored != NULL;

	(void)(exists ? blx_txn_if_revision(txn, path, change->job_opts.revision)
		      : blx_txn_if_absent(txn, path));
	if (change->text != NULL) {
		(void)blx_txn_put(txn, path, change->text, strlen(change->text));
	} else if (change->is_removal && exists) {
		(void)blx_txn_delete(txn, path);
	}
	return blx__txn_define_job_service(
		txn, change->name, change->service, &change->service_opts, NULL, change->error);
}

int blx_txn_define_job(blx_txn *txn, const char *name, const char *definition,
	const blx_define_opts *job, const blx_define_opts *service, char **ret_change,
	blx_error *error)
{
	BLX__ENTER(error);

	BLX__CLEANUP_FREE struct change *change = blx__calloc(1, sizeof *change);
	char path[BLX__PATH_TEXT_SIZE];
	char *text = NULL;
	int rv;

	if (txn == NULL || change == NULL) {
		return txn == NULL
			       ? blx__error_set(error, BLX_EINVAL, "a job: txn must not be NULL")
			       : blx__error_set(error, BLX_ENOMEM, "a job: out of memory");
	}
	if (BLX__OPTS(&change->job_opts, job, BLX_DEFINE_OPTS_INIT, error) != 0 ||
		BLX__OPTS(&change->service_opts, service, BLX_DEFINE_OPTS_INIT, error) != 0 ||
		blx__job_path(name, path, error) != 0) {
		return BLX_EINVAL;
	}
	change->name = name;
	change->error = error;
	rv = plan_change(change, definition);
	if (rv == 0 && ret_change != NULL &&
		(change->text != NULL || (change->is_removal && change->job_opts.stored != NULL))) {
		text = blx__json_text(change->described, JSON_COMPACT);
		rv = text != NULL ? 0 : no_memory(change);
	}
	rv = rv != 0 ? rv : add_lines(txn, change, path);
	if (rv == 0 && ret_change != NULL) {
		*ret_change = text;
	} else {
		blx__free(text);
	}
	blx__free(change->before.extra);
	blx__free(change->service);
	blx__free(change->text);
	json_decref(change->described);
	return rv;
}

/* ---- on a cluster --------------------------------------------------------------- */

struct request {
	const char *definition; /* NULL: a removal */
	char *change;           /* owned; of the last attempt */
};

/* Sets *ret_opts. *ret_text is its record, for blx__free(), and stays NULL if there is none. */
static int read_stored(blx_client *client, const char *path, const blx_read_opts *read,
	char **ret_text, blx_define_opts *ret_opts, blx_error *error)
{
	blx_error why = BLX_ERROR_INIT;
	blx_value *value = NULL;
	int rv = blx_get(client, path, read, &value, NULL, &why);

	*ret_opts = (blx_define_opts)BLX_DEFINE_OPTS_INIT;
	if (rv == BLX_ENOENT) {
		return 0;
	}
	if (rv != 0) {
		blx__error_copy(error, &why);
		return rv;
	}
	*ret_text = blx__calloc(1, blx_value_len(value) + 1);
	if (*ret_text != NULL) {
		memcpy(*ret_text, blx_value_data(value), blx_value_len(value));
	}
	ret_opts->stored = *ret_text;
	ret_opts->revision = blx_value_revision(value);
	blx_value_free(value);
	return *ret_text != NULL ? 0 : blx__error_set(error, BLX_ENOMEM, "%s: out of memory", path);
}

static int attempt_request(blx_client *client, const char *name, const blx_read_opts *read,
	blx_txn *txn, void *data, blx_error *error)
{
	struct request *request = data;
	char path[BLX__PATH_TEXT_SIZE];
	BLX__CLEANUP_FREE char *job_text = NULL;
	BLX__CLEANUP_FREE char *service_text = NULL;
	blx_define_opts job;
	blx_define_opts service;
	int rv = blx__job_path(name, path, error);

	rv = rv != 0 ? rv : read_stored(client, path, read, &job_text, &job, error);
	if (rv == 0 && request->definition == NULL && job_text == NULL) {
		return blx__error_set(error, BLX_ENOENT, "there is no job %s", name);
	}
	rv = rv != 0 ? rv : blx__record_path(BLX_RECORD_SERVICE, name, path, error);
	rv = rv != 0 ? rv : read_stored(client, path, read, &service_text, &service, error);
	blx__free(request->change);
	request->change = NULL;
	rv = rv != 0 ? rv
		     : blx_txn_define_job(txn, name, request->definition, &job, &service,
			       &request->change, error);
	return rv;
}

/* A new job has no difference. NULL: out of memory. */
static char *diff_of(const char *change)
{
	json_t *root = change != NULL ? blx__json_loads(change, 0) : json_object();
	const char *action = json_string_value(json_object_get(root, "action"));
	char *diff = action != NULL && strcmp(action, "change") == 0
			     ? blx__json_text(json_object_get(root, "fields"), JSON_COMPACT)
		     : root != NULL ? blx__strdup("{}")
				    : NULL;

	json_decref(root);
	return diff;
}

int blx_job_define(blx_client *client, const char *name, const char *definition,
	uint32_t timeout_ms, char **ret_diff, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct request request = {.definition = definition};
	int rv = definition != NULL
			 ? blx__job_change(
				   client, name, timeout_ms, attempt_request, &request, error)
			 : blx__error_set(error, BLX_EINVAL, "a job: definition must not be NULL");

	if (rv == 0 && ret_diff != NULL) {
		BLX__WRITTEN();
		*ret_diff = diff_of(request.change);
		rv = *ret_diff != NULL ? 0
				       : blx__error_set(error, BLX_ENOMEM,
						 "job %s: it was changed, but there is no "
						 "memory for the difference",
						 name);
	}
	blx__free(request.change);
	return rv;
}

int blx_job_remove(blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct request request = {.definition = NULL};
	int rv = blx__job_change(client, name, timeout_ms, attempt_request, &request, error);

	blx__free(request.change);
	return rv;
}
