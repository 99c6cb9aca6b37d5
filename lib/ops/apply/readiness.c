/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/readiness.h"

#include "core/base/clock.h"
#include "core/base/time.h"
#include "ops/apply/effects.h"
#include "ops/apply/misplaced.h"
#include "ops/apply/sources.h"
#include "ops/base/json.h"
#include "ops/base/timeout.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

struct readiness blx__unready(enum patience patience, const char *format, ...)
{
	struct readiness readiness = {.patience = patience};
	va_list args;

	va_start(args, format);
	(void)vsnprintf(readiness.cause, sizeof readiness.cause, format, args);
	va_end(args);
	return readiness;
}

/* ---- reading ---------------------------------------------------------------------- */

struct readiness blx__readiness_unreadable(struct readiness_pass *pass, const blx_error *why)
{
	if (why->code != BLX_ENOENT && why->code != BLX_EPERM && why->code != BLX_EINVAL &&
		pass->error.code == 0) {
		pass->error = *why;
	}
	return blx__unready(
		why->code == BLX_EPERM ? PATIENCE_LONG : PATIENCE_NONE, "%s", why->message);
}

bool blx__readiness_is_first(struct readiness_pass *pass, const char *name)
{
	return json_object_get(pass->requested, name) == NULL &&
	       json_object_set(pass->requested, name, json_true()) == 0;
}

void blx__readiness_note_request(
	struct readiness_pass *pass, const char *name, const blx_error *why)
{
	if (why->code == BLX_ECANCELED || blx_err_is_temporary(why->code)) {
		(void)json_object_del(pass->requested, name);
		(void)blx__readiness_unreadable(pass, why);
	}
}

json_t *blx__readiness_status(
	struct readiness_pass *pass, status_fn *read, const char *name, blx_error *error)
{
	char *text = NULL;
	json_t *status;

	if (read(pass->verdicts.client, name, &pass->verdicts.opts, &text, error) != 0) {
		return NULL;
	}
	status = json_loads(text, 0, NULL);
	blx_free(text);
	if (status == NULL) {
		error->code = BLX_ENOMEM;
		(void)snprintf(error->message, sizeof error->message, "out of memory");
	}
	return status;
}

/* ---- services and VMs ------------------------------------------------------------- */

/* The record does not say which job it is. */
static struct readiness restart_wait_judge(const blx_record *record)
{
	size_t count = blx_record_count(record, "after");
	char names[BLX_CAUSE_SIZE] = "";

	if (blx_record_integer(record, "awaits_job") != 1) {
		return blx__unready(PATIENCE_ALL, "it is about to be restarted");
	}
	for (size_t i = 0; i < count; i++) {
		size_t len = strlen(names);

		(void)snprintf(names + len, sizeof names - len, "%s%s", i > 0 ? ", " : "",
			blx_record_item(record, "after", i));
	}
	return blx__unready(PATIENCE_ALL, "its restart waits for %s %s",
		count == 1 ? "the job" : "a job among", names);
}

struct readiness blx__readiness_of_record(
	struct readiness_pass *pass, const char *name, const blx_record *record)
{
	struct verdict verdict;

	blx__verdicts_ask(&pass->verdicts, name, record, &verdict);
	if (blx_record_integer(record, "wanted") != BLX_SERVICE_RUNNING) {
		return blx__unready(PATIENCE_NONE, "%s", verdict.cause);
	}
	if (verdict.verdict == BLX_VERDICT_READY) {
		/* The service of a VM learns of a restart later than the VM. */
		return blx_record_integer(record, "restart") >
				       blx_record_integer(record, "restarted")
			       ? restart_wait_judge(record)
			       : READY;
	}
	return blx__unready(blx__patience_with_start(&pass->prerequisites, record, verdict.verdict),
		"%s", verdict.cause);
}

static struct readiness stop_judge(
	struct readiness_pass *pass, const char *name, const blx_record *record)
{
	struct verdict verdict;

	blx__verdicts_ask(&pass->verdicts, name, record, &verdict);
	if (verdict.verdict == BLX_VERDICT_IDLE &&
		blx_record_kind_of(record) == BLX_RECORD_SERVICE &&
		blx_record_count(record, "left") > 0) {
		return blx__unready(PATIENCE_SHORT, "it" UNCONFIRMED);
	}
	if (verdict.verdict == BLX_VERDICT_IDLE || blx__has_failed(record)) {
		return READY;
	}
	if (blx_record_integer(record, "wanted") == BLX_SERVICE_RUNNING) {
		return blx__unready(PATIENCE_NONE, "it was started again");
	}
	return blx__unready(PATIENCE_ALL, "%s", verdict.cause);
}

/* Of a service or VM that is ready. Who may not read the nodes gets no answer about them. */
static struct readiness place_judge(
	struct readiness_pass *pass, const char *name, const blx_record *record)
{
	blx_error why = BLX_ERROR_INIT;
	struct misplaced misplaced;

	if (blx_record_count(record, "constraints") == 0 || pass->lacks_model) {
		return READY;
	}
	if (pass->model == NULL && blx_place_model_read(pass->verdicts.client, &pass->verdicts.opts,
					   &pass->model, &why) != 0) {
		pass->lacks_model = true;
		return why.code == BLX_EPERM || why.code == BLX_ETOOBIG
			       ? READY
			       : blx__readiness_unreadable(pass, &why);
	}
	if (!blx__is_misplaced(pass->model, name, record, &misplaced)) {
		return READY;
	}
	if (misplaced.has_other_node) {
		return blx__unready(PATIENCE_LONG, "it has yet to be moved; %s: %s", misplaced.node,
			misplaced.reason);
	}
	return blx__unready(PATIENCE_SHORT, "it runs on %s, and no other node fits; %s: %s",
		misplaced.node, misplaced.node, misplaced.reason);
}

/* Replaces the readiness if the last restart has failed. After a refused one the old process runs
 * on, and only the stored outcome tells why. */
static void restart_judge(const blx_record *record, struct readiness *readiness)
{
	char *text = NULL;
	json_t *all = blx_record_json(record, "outcomes", &text, NULL) == 0
			      ? json_loads(text, 0, NULL)
			      : NULL;
	const json_t *last = json_array_get(all, json_array_size(all) - 1);

	if (blx__field_is(last, "result", "Failed") &&
		json_integer_value(json_object_get(last, "last")) ==
			blx_record_integer(record, "start_request")) {
		*readiness = blx__unready(PATIENCE_NONE, "%s: %s",
			blx_record_integer(record, "awaits_job") == 1
				? "it is not restarted, and keeps its former definition"
				: "its restart has failed",
			blx__field_string(last, "cause"));
	}
	json_decref(all);
	blx_free(text);
}

static int restart_request(
	struct readiness_pass *pass, const char *name, const blx_record *record, blx_error *error)
{
	return blx_record_kind_of(record) == BLX_RECORD_VM
		       ? blx_vm_restart(pass->verdicts.client, name, NULL, error)
		       : blx_service_restart(pass->verdicts.client, name, NULL, error);
}

/* Returns whether the cluster would start it again by itself, which it does not in a maintenance.
 * The service of a VM has that mark. */
static bool is_retried(struct readiness_pass *pass, const char *name, blx_error *error)
{
	blx_read_opts opts = {sizeof opts, .consistency = BLX_READ_LINEARIZABLE};
	blx_record *service = NULL;
	bool is = blx_record_get(pass->verdicts.client, BLX_RECORD_SERVICE, name, &opts, &service,
			  error) == 0 &&
		  blx_record_integer(service, "maintenance") != 1 &&
		  blx_record_integer(service, "node_maintenance") != 1;

	blx_record_free(service);
	return is;
}

/* Of what the run has neither started nor restarted. Its failure may be that of an older
 * definition, or its cause may have gone. So the wait makes a request, and takes its outcome. */
static void failure_judge(struct readiness_pass *pass, const char *name, const blx_record *record,
	struct readiness *readiness)
{
	bool has_failed = blx__has_failed(record) &&
			  blx_record_integer(record, "wanted") == BLX_SERVICE_RUNNING;
	bool is_open =
		blx_record_integer(record, "restart") > blx_record_integer(record, "restarted");
	blx_error why = BLX_ERROR_INIT;

	if (has_failed && blx__readiness_is_first(pass, name)) {
		is_open = is_retried(pass, name, &why) &&
			  restart_request(pass, name, record, &why) == 0;
		blx__readiness_note_request(pass, name, &why);
	} else if (json_object_get(pass->requested, name) != NULL) {
		restart_judge(record, readiness);
	}
	if (has_failed && is_open) {
		readiness->patience = PATIENCE_LONG;
	}
}

/* A service with "reload" must have the secrets and files of the store. */
static struct readiness reload_judge(struct readiness_pass *pass, const blx_record *record)
{
	struct sources sources = {.client = pass->verdicts.client,
		.timeout_ms = blx__timeout_left(pass->deadline_ms)};
	int64_t digest = 0;
	char *text = NULL;
	json_t *service;
	int rv;

	if (blx_record_integer(record, "reload") != 1) {
		return READY;
	}
	service =
		blx_record_json(record, NULL, &text, NULL) == 0 ? json_loads(text, 0, NULL) : NULL;
	rv = service != NULL ? blx__sources_digest_read(&sources, service, &digest) : BLX_ENOMEM;
	blx__sources_finish(&sources);
	json_decref(service);
	blx_free(text);
	if (rv != 0) {
		return blx__unready(
			PATIENCE_ALL, "its secrets and files cannot be read: %s", blx_strerror(rv));
	}
	if (digest == 0 || digest == blx_record_integer(record, "inputs_digest")) {
		return READY;
	}
	/* The failure may be that of an earlier try with the same contents. */
	return digest == blx_record_integer(record, "reload_failed")
		       ? blx__unready(PATIENCE_SHORT, "it has its previous files: %s",
				 blx_record_text(record, "reload_error"))
		       : blx__unready(PATIENCE_ALL, "it has yet to reload its secrets and files");
}

/* The host reports a changed file a moment after the commit, and a finished restart likewise. */
static struct readiness start_judge(
	struct readiness_pass *pass, const json_t *awaited, const blx_record *record)
{
	struct readiness readiness =
		blx__readiness_of_record(pass, blx__field_string(awaited, "name"), record);
	bool is_same = blx__effects_is_same_start(awaited, record);
	bool is_outdated = is_same && json_object_get(awaited, "outdated") != NULL;
	int is_pending = 0;

	if (!readiness.is_ready) {
		if (json_object_get(awaited, "before") != NULL) {
			failure_judge(pass, blx__field_string(awaited, "name"), record, &readiness);
		}
		return readiness;
	}
	if (blx_record_kind_of(record) == BLX_RECORD_SERVICE) {
		(void)blx_service_is_restart_pending(record, &is_pending, NULL);
	}
	if (is_outdated || is_pending) {
		bool is_certain = is_outdated ||
				  (is_same && blx_record_integer(record, "inputs_changed") != 1);

		readiness = blx__unready(is_certain ? PATIENCE_NONE : PATIENCE_SHORT,
			"it runs with an older definition or input; apply with --restart");
		if (json_object_get(awaited, "restarted") != NULL) {
			restart_judge(record, &readiness);
		}
		readiness.needs_restart = true;
		return readiness;
	}
	readiness = reload_judge(pass, record);
	if (!readiness.is_ready) {
		return readiness;
	}
	readiness = place_judge(pass, blx__field_string(awaited, "name"), record);
	if (blx_record_kind_of(record) == BLX_RECORD_SERVICE) {
		readiness.is_new_run = !is_same || (blx__read_clock_ns(CLOCK_REALTIME) -
							   blx_record_integer(record, "seen_at")) /
								   BLX__NS_PER_MS <
							   STABLE_MS;
		readiness.failed_at = blx_record_integer(record, "failed_at");
	}
	return readiness;
}

struct readiness blx__readiness_of_instance(struct readiness_pass *pass, const json_t *awaited)
{
	int kind = blx__field_is(awaited, "kind", "vm") ? BLX_RECORD_VM : BLX_RECORD_SERVICE;
	const char *name = blx__field_string(awaited, "name");
	blx_error why = BLX_ERROR_INIT;
	struct readiness readiness;
	blx_record *record = NULL;

	if (blx_record_get(
		    pass->verdicts.client, kind, name, &pass->verdicts.opts, &record, &why) != 0) {
		return blx__readiness_unreadable(pass, &why);
	}
	readiness = json_object_get(awaited, "stops") != NULL ? stop_judge(pass, name, record)
							      : start_judge(pass, awaited, record);
	blx_record_free(record);
	return readiness;
}
