/* SPDX-License-Identifier: Apache-2.0 */
/* Describes deployments from their records and those of their copies, and waits for rollouts. */
#include "workload/define/deployment.h"

#include "client/handle/client.h"
#include "client/kit/await.h"
#include "client/kit/change.h"
#include "client/kit/verdict.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "core/base/time.h"
#include "store/kv/json.h"
#include "store/record/deployment/copy.h"
#include "store/record/deployment/serial.h"
#include "store/record/table/value.h"
#include "workload/api/deployment_inputs.h"
#include "workload/api/deployment_jobs.h"
#include "workload/api/deployment_skipped.h"
#include "workload/api/deployment_vip.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define PAGE    128
#define POLL_MS 200

/* The time for the hosts to notice that the cause of a failure was mended just before a wait. */
#define NOTICE_MS 5000

struct status {
	struct blx__verdict_reader *verdicts; /* borrowed */
	const char *name;
	struct blx__deployment record;
	struct blx__service service; /* scratch */
	json_t *copies;              /* owned */
	size_t active;               /* copies that are to run */
	size_t ready;
	size_t unconfirmed;
	size_t down;
	size_t starting;   /* active and Pending, but not in maintenance */
	size_t on_the_way; /* those that have not failed, and those that are Down only for a start
			    */
	size_t stuck;      /* down, and not only waiting for what they are after */
	size_t with_old_inputs;                         /* active */
	char cause[BLX_NAME_SIZE + 2 + BLX_CAUSE_SIZE]; /* of a copy that is to run; empty: none */
	size_t updated;                                 /* active, with the target's template */
	size_t ending;                                  /* not active, and not stopped yet */
	char busy[BLX_NAME_SIZE]; /* a copy that has yet to change; empty: none */
	uint64_t busy_revision;
	uint64_t revision; /* of the record */
	struct blx__vip_status vip;
};

static int no_memory(blx_error *error)
{
	return blx__error_set(error, BLX_ENOMEM, "describe a deployment: out of memory");
}

static void status_finish(struct status *status)
{
	struct blx__verdict_reader *verdicts = status->verdicts;

	blx__deployment_finish(&status->record);
	json_decref(status->copies);
	memset(status, 0, sizeof *status);
	status->verdicts = verdicts;
}

/* ---- reading -------------------------------------------------------------------- */

/* Returns the newest version with that template; 0: the record has dropped it. */
static int64_t version_of(const struct blx__deployment *record, int64_t digest)
{
	for (size_t i = record->versions_count; i-- > 0;) {
		if (record->versions[i].digest == digest) {
			return record->versions[i].version;
		}
	}
	return 0;
}

/* Keeps the cause of the first copy that is down, or else of the first that is not ready. */
static void note_unready(struct status *status, const char *name, int verdict, const char *cause)
{
	if (status->cause[0] == '\0' || (verdict == BLX_VERDICT_DOWN && status->down == 0)) {
		(void)snprintf(status->cause, sizeof status->cause, "%s: %s", name, cause);
	}
	status->unconfirmed += verdict == BLX_VERDICT_UNCONFIRMED;
	status->down += verdict == BLX_VERDICT_DOWN;
}

/* Returns the nodes that have not confirmed the stop of the copy. NULL: out of memory. */
static json_t *left_of(const struct blx__service *copy)
{
	json_t *left = json_array();

	for (size_t i = 0; i < copy->left_count; i++) {
		if (json_array_append_new(left, json_string(copy->left[i])) != 0) {
			json_decref(left);
			return NULL;
		}
	}
	return left;
}

/* Returns -1 if out of memory. */
static int add_copy(struct status *status, const blx_list_entry *entry)
{
	const struct blx__service *copy = &status->service;
	bool is_active = copy->wanted == BLX_SERVICE_RUNNING && !copy->withdrawn;
	bool is_ending = !is_active && (copy->node[0] != '\0' || copy->owner[0] != '\0');
	char cause[BLX_CAUSE_SIZE];
	int verdict = blx__verdict_read_named(status->verdicts, entry->name, copy, cause);
	bool is_ready = verdict == BLX_VERDICT_READY;

	if (is_active && !is_ready) {
		note_unready(status, entry->name, verdict, cause);
		status->stuck += verdict == BLX_VERDICT_DOWN &&
				 copy->reason != BLX_REASON_DEPENDENCY_PENDING;
		status->starting += verdict == BLX_VERDICT_PENDING && !copy->maintenance;
		status->on_the_way += status->verdicts->is_starting ||
				      (verdict == BLX_VERDICT_PENDING && !copy->maintenance &&
					      copy->failures <= copy->failures_before);
	}
	status->active += is_active;
	status->ending += is_ending;
	status->ready += is_ready;
	status->with_old_inputs += is_active && copy->inputs_changed;
	status->updated +=
		is_active && copy->copy_digest == blx__deployment_target(&status->record)->digest;
	if (is_ending || (is_active && !is_ready)) {
		(void)snprintf(status->busy, sizeof status->busy, "%s", entry->name);
		status->busy_revision = entry->revision;
	}
	return json_array_append_new(status->copies,
		json_pack("{s:s, s:s, s:I, s:s, s:b, s:b, s:I, s:s, s:s, s:b, s:s, s:o, s:s}",
			"name", entry->name, "node", blx__copy_node(copy), "version",
			(json_int_t)version_of(&status->record, copy->copy_digest), "state",
			blx__record_name(BLX_RECORD_SERVICE, "state", copy->state), "ready",
			is_ready, "withdrawn", !is_active, "failures", (json_int_t)copy->failures,
			"detail",
			is_ready && copy->reload_error[0] != '\0' ? copy->reload_error
								  : copy->detail,
			"verdict", blx__verdict_name(verdict), "starting",
			status->verdicts->is_starting, "cause", cause, "left", left_of(copy),
			"user", copy->seen == BLX_SERVICE_RUNNING ? copy->seen_user : ""));
}

static void note_vip(struct status *status, const char *name)
{
	char cause[BLX_CAUSE_SIZE];
	int verdict = blx__verdict_read_named(status->verdicts, name, &status->service, cause);

	blx__vip_status_note(&status->vip, name, &status->service, verdict, cause);
}

/* Sets after to the name of the last entry, or to "" if no copy can follow. */
static int add_page(struct status *status, const blx_list *list, char after[BLX__PATH_TEXT_SIZE],
	blx_error *error)
{
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;

	after[0] = '\0';
	for (size_t i = 0; blx_list_at(list, i, &entry) == 0; i++) {
		int rv;

		if (!blx__copy_name_is_of(entry.name, status->name)) {
			return 0;
		}
		rv = entry.has_value ? blx__record_parse(BLX_RECORD_SERVICE, entry.value,
					       entry.value_len, &status->service, NULL)
				     : BLX_EINVAL;
		if (rv == 0 && strcmp(entry.name + strlen(status->name), BLX__VIP_SUFFIX) == 0) {
			note_vip(status, entry.name);
		} else if (rv == 0 && blx__service_is_copy(&status->service)) {
			rv = add_copy(status, &entry) == 0 ? 0 : BLX_ENOMEM;
		}
		blx__record_clear(BLX_RECORD_SERVICE, &status->service);
		if (rv == BLX_ENOMEM) {
			return no_memory(error);
		}
	}
	if (blx_list_more(list)) {
		(void)snprintf(after, BLX__PATH_TEXT_SIZE, "%s", entry.name);
	}
	return 0;
}

static int list_page(blx_client *client, const char *path, const blx_read_opts *read,
	uint64_t until_ns, const char *after, uint32_t limit, blx_list **ret_list, blx_error *error)
{
	blx_list_opts opts = BLX_LIST_OPTS_INIT;

	opts.timeout_ms = blx__left_ms(until_ns);
	opts.consistency = read->consistency;
	opts.min_revision = read->min_revision;
	opts.max_age_ms = read->max_age_ms;
	opts.limit = limit;
	opts.after = after;
	return blx_list_children(client, path, &opts, ret_list, error);
}

/* A page goes on with the services that follow the copies. So the first one has only the wanted
 * copies, the address, and one more entry, which shows the end. */
static uint32_t first_page_of(const struct blx__deployment *record)
{
	return record->is_on_each_node || record->copies > PAGE - 2 ? PAGE
								    : (uint32_t)record->copies + 2;
}

static int read_copies(struct status *status, blx_client *client, const blx_read_opts *read,
	uint64_t until_ns, blx_error *error)
{
	uint32_t limit = first_page_of(&status->record);
	char after[BLX__PATH_TEXT_SIZE];
	int rv = 0;

	status->copies = json_array();
	if (status->copies == NULL) {
		return no_memory(error);
	}
	(void)snprintf(after, sizeof after, "%s.", status->name);
	while (rv == 0 && after[0] != '\0') {
		blx_list *list = NULL;

		rv = list_page(client, "/:services", read, until_ns, after, limit, &list, error);
		limit = PAGE;
		rv = rv != 0 ? rv : add_page(status, list, after, error);
		blx_list_free(list);
	}
	return rv;
}

static int read_status(struct status *status, blx_client *client, const char *name,
	const blx_read_opts *read, uint64_t until_ns, blx_error *error)
{
	char path[BLX__PATH_TEXT_SIZE];
	blx_read_opts opts = *read;
	blx_value *value = NULL;
	int rv = blx__kind_path(BLX__KIND_DEPLOYMENT, name, path, error);

	status->name = name;
	opts.timeout_ms = blx__left_ms(until_ns);
	rv = rv != 0 ? rv : blx_get(client, path, &opts, &value, NULL, error);
	if (rv != 0) {
		return rv == BLX_ENOENT ? blx__kind_absent(BLX__KIND_DEPLOYMENT, name, error) : rv;
	}
	status->revision = blx_value_revision(value);
	rv = blx__deployment_decode(
		blx_value_data(value), blx_value_len(value), &status->record, error);
	blx_value_free(value);
	return rv != 0 ? rv : read_copies(status, client, read, until_ns, error);
}

/* ---- describing ----------------------------------------------------------------- */

static const char *vip_cause(const struct status *status)
{
	return blx__vip_status_cause(&status->vip, &status->record, status->copies);
}

static bool is_settled(const struct status *status)
{
	const struct blx__deployment *record = &status->record;

	if (vip_cause(status)[0] != '\0') {
		return false;
	}
	if (blx__deployment_is_idle(record)) {
		return status->active + status->ending == 0;
	}
	return blx__deployment_target(record)->state == BLX__VERSION_COMPLETE &&
	       status->ending == 0 && status->ready == status->active &&
	       status->updated == status->active &&
	       (record->is_on_each_node ? status->active > 0
					: status->active == (size_t)record->copies);
}

/* A version stays Complete when the deployment grows or loses a node. */
static bool lacks_copies(const struct status *status)
{
	return status->updated <
	       (status->record.is_on_each_node ? 1 : (size_t)status->record.copies);
}

static const char *rollout_of(const struct status *status)
{
	const struct blx__deployment *record = &status->record;
	const struct blx__version *target = blx__deployment_target(record);

	if (blx__deployment_is_idle(record)) {
		return "Stopped";
	}
	if (target->state == BLX__VERSION_FAILED) {
		return "Failed";
	}
	if (record->paused) {
		return "Paused";
	}
	if (target->state == BLX__VERSION_COMPLETE && !lacks_copies(status)) {
		return target->cause == BLX__CAUSE_REVERT ? "Reverted" : "Complete";
	}
	if (target->state != BLX__VERSION_COMPLETE && target->cause == BLX__CAUSE_REVERT) {
		return "Reverting";
	}
	if (record->waits_for == BLX__WAITS_FOR_CAPACITY) {
		return "AwaitingCapacity";
	}
	if (record->waits_for == BLX__WAITS_FOR_PROGRAM) {
		return "AwaitingProgram";
	}
	return record->waits_for == BLX__WAITS_FOR_PROMOTION ? "AwaitingPromotion" : "Progressing";
}

static bool has_fields_of(const struct blx__version *version, const struct blx__version *other)
{
	const char *field;
	json_t *value;

	json_object_foreach(other->template, field, value)
	{
		if (!blx__template_field_is_serial(field) &&
			!json_equal(value, json_object_get(version->template, field))) {
			return false;
		}
	}
	return true;
}

/* A version that has only changed contents was reverted. If all copies have the current contents
 * again, these work, and that failure is over. */
static bool has_outlived_failure(const struct status *status)
{
	const struct blx__deployment *record = &status->record;
	const struct blx__version *target = blx__deployment_target(record);

	return target->cause == BLX__CAUSE_REVERT && record->versions_count > 1 &&
	       target[-1].cause == BLX__CAUSE_INPUTS && target->state == BLX__VERSION_COMPLETE &&
	       has_fields_of(target, target - 1) && has_fields_of(target - 1, target) &&
	       status->with_old_inputs == 0 &&
	       blx__deployment_input_with(record, BLX__SOURCE_OUTDATED) == NULL;
}

/* Returns the target, or the version that the leader has reverted by it. */
static const struct blx__version *last_of_operator(const struct status *status)
{
	const struct blx__deployment *record = &status->record;
	const struct blx__version *target = blx__deployment_target(record);

	return target->cause == BLX__CAUSE_REVERT && record->versions_count > 1 &&
			       !has_outlived_failure(status)
		       ? target - 1
		       : target;
}

static int vip_verdict(const struct status *status)
{
	return blx__vip_status_verdict(&status->vip, &status->record, status->copies);
}

/* A deployment serves as well as its best copy, but no better than its address. */
static int verdict_of(const struct status *status)
{
	if (status->ready > 0) {
		return vip_verdict(status);
	}
	if (blx__deployment_is_idle(&status->record)) {
		return is_settled(status) ? BLX_VERDICT_IDLE : BLX_VERDICT_PENDING;
	}
	if (status->unconfirmed > 0) {
		return BLX_VERDICT_UNCONFIRMED;
	}
	return status->down > 0 || (status->active == 0 && status->record.detail[0] != '\0')
		       ? BLX_VERDICT_DOWN
		       : BLX_VERDICT_PENDING;
}

/* Returns whether the verdict or the cause shows a lack only because copies take their time to
 * start. */
static bool is_starting(const struct status *status)
{
	bool is_rolling = blx__deployment_target(&status->record)->state == BLX__VERSION_PENDING;

	return status->on_the_way > 0 && status->ready + status->on_the_way == status->active &&
	       (status->ready > 0 ? is_rolling && vip_verdict(status) != BLX_VERDICT_DOWN
				  : status->down > 0);
}

/* Says why copies or the address are not ready. Empty: all are. NULL: out of memory. */
static json_t *cause_of(const struct status *status)
{
	const struct blx__deployment *record = &status->record;
	size_t least = record->is_on_each_node ? 1 : (size_t)record->copies;
	size_t wanted = status->active > least ? status->active : least;

	if (blx__deployment_is_idle(record)) {
		return json_string(is_settled(status) ? "it is stopped" : "it is being stopped");
	}
	if (status->ready >= wanted ||
		(status->ready > 0 && vip_verdict(status) != BLX_VERDICT_READY)) {
		return json_sprintf("%s%s", vip_cause(status)[0] != '\0' ? "its address: " : "",
			vip_cause(status));
	}
	return json_sprintf("%zu of %zu copies are ready; %s", status->ready, wanted,
		status->cause[0] != '\0'    ? status->cause
		: record->detail[0] != '\0' ? record->detail
					    : "the leader has yet to add the others");
}

static json_t *version_json(const struct blx__version *version)
{
	json_t *template = json_copy(version->template);
	char time[BLX__TIME_SIZE];

	blx__template_drop_serials(template);
	blx__time_format(version->created_at, time);
	return json_pack("{s:I, s:s, s:s, s:I, s:s, s:s, s:o, s:o, s:s*, s:s*}", "version",
		(json_int_t)version->version, "state", blx__version_states[version->state], "cause",
		blx__version_causes[version->cause], "from", (json_int_t)version->from,
		"created_at", time, "detail", version->detail, "service", template,
		"changed_inputs", blx__version_changed_inputs(version), "failed_copy",
		json_string_value(json_object_get(version->json, "failed_copy")), "failed_node",
		json_string_value(json_object_get(version->json, "failed_node")));
}

static json_t *status_json(const struct status *status)
{
	const struct blx__deployment *record = &status->record;
	const struct blx__version *target = blx__deployment_target(record);
	json_t *versions = json_array();
	char failure[BLX__FAILURE_SIZE];
	json_t *root;

	for (size_t i = 0; i < record->versions_count; i++) {
		if (json_array_append_new(versions, version_json(&record->versions[i])) != 0) {
			json_decref(versions);
			return NULL;
		}
	}
	blx__version_failure(
		target->detail[0] != '\0' ? target : last_of_operator(status), failure);
	root = json_pack("{s:s, s:I, s:s, s:b, s:I, s:I, s:s, s:s, s:s, s:o, s:O, s:o, s:s, s:b, "
			 "s:o, s:o, s:o}",
		"name", status->name, "version", (json_int_t)target->version, "rollout",
		rollout_of(status), "settled", is_settled(status), "ready",
		(json_int_t)status->ready, "updated", (json_int_t)status->updated, "waits_for",
		blx__deployment_waits[record->waits_for], "detail", record->detail, "failure",
		failure, "definition", blx__deployment_definition(record, target), "copies",
		status->copies, "versions", versions, "verdict",
		blx__verdict_name(verdict_of(status)), "starting", is_starting(status), "cause",
		cause_of(status), "skipped_nodes",
		blx__deployment_skipped(status->verdicts->client, status->verdicts->until_ns,
			status->name, record, status->copies),
		"failed_nodes", blx__deployment_failed_nodes(record, status->copies));
	return blx__deployment_add_inputs(record, blx__vip_status_add(&status->vip, record, root));
}

/* Leaves out a record that is not valid: the cluster does not act on it. */
static int describe_all(struct status *status, blx_client *client, const blx_read_opts *read,
	json_t *all, blx_error *error)
{
	uint64_t until_ns = blx__until_ns(read->timeout_ms);
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	blx_list *list = NULL;
	int rv = list_page(client, "/" BLX__DEPLOYMENTS_DIR, read, until_ns, NULL, 0, &list, error);

	for (size_t i = 0; rv == 0 && blx_list_at(list, i, &entry) == 0; i++) {
		int code = entry.has_value ? blx__deployment_decode(entry.value, entry.value_len,
						     &status->record, NULL)
					   : BLX_EINVAL;

		status->name = entry.name;
		if (code == 0) {
			rv = read_copies(status, client, read, until_ns, error);
		}
		if (code == BLX_ENOMEM ||
			(code == 0 && rv == 0 &&
				json_array_append_new(all, status_json(status)) != 0)) {
			rv = no_memory(error);
		}
		status_finish(status);
	}
	blx_list_free(list);
	return rv;
}

int blx_deployment_status(blx_client *client, const char *name, const blx_read_opts *opts,
	char **ret_json, blx_error *error)
{
	BLX__ENTER(error);

	BLX__CLEANUP_FREE struct status *status = blx__calloc(1, sizeof *status);
	struct blx__verdict_reader verdicts = {.client = client};
	json_t *root = NULL;
	blx_read_opts read;
	char *text;
	int rv;

	if (client == NULL || ret_json == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"describe a deployment: client and ret_json must not be NULL");
	}
	if (BLX__OPTS(&read, opts, BLX_READ_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	if (status == NULL) {
		return no_memory(error);
	}
	status->verdicts = &verdicts;
	verdicts.until_ns = blx__until_ns(read.timeout_ms);
	if (read.consistency != BLX_READ_LINEARIZABLE) {
		blx__verdict_reader_check_replica(&verdicts);
	}
	if (name == NULL) {
		root = json_array();
		rv = describe_all(status, client, &read, root, error);
	} else {
		rv = read_status(status, client, name, &read, verdicts.until_ns, error);
		root = rv == 0 ? status_json(status) : NULL;
	}
	text = rv == 0 ? blx__json_text(root, JSON_COMPACT) : NULL;
	json_decref(root);
	status_finish(status);
	blx__verdict_reader_finish(&verdicts);
	if (text == NULL) {
		return rv != 0 ? rv : no_memory(error);
	}
	*ret_json = text;
	return 0;
}

/* ---- waiting -------------------------------------------------------------------- */

struct wait {
	const char *name;
	uint64_t version;   /* 0: not known yet */
	bool is_for_latest; /* the caller has named no version */
	bool has_puts;      /* those before the call have their version */
	bool has_read;
	bool was_idle;         /* at the first read: the call waits for a stop */
	int64_t was_complete;  /* the latest version at that read, if it was complete; else 0 */
	int64_t failed_before; /* the latest version at the first read, if it had failed; else 0 */
	uint64_t begun_ns;     /* that read */
	struct status status;
};

/* The call fails in any case, but first waits for the revert. */
static int judge_failed(
	const struct status *status, const struct blx__version *version, blx_error *error)
{
	const struct blx__version *target = blx__deployment_target(&status->record);
	bool is_reverted = target == version + 1 && target->cause == BLX__CAUSE_REVERT;
	bool is_pending = is_reverted && target->state == BLX__VERSION_PENDING &&
			  !status->record.paused && !blx__deployment_is_idle(&status->record);
	char failure[BLX__FAILURE_SIZE];
	char revert[64] = "";

	blx__version_failure(version, failure);
	if (is_reverted) {
		(void)snprintf(revert, sizeof revert, "; %s to version %" PRId64,
			target->state == BLX__VERSION_COMPLETE ? "reverted" : "reverting",
			target->from);
	}
	(void)blx__error_set(error, BLX_EFAILED,
		"deployment %s: version %" PRId64 " has failed: %s%s", status->name,
		version->version, failure, revert);
	return is_pending ? BLX__AWAIT_PENDING : BLX_EFAILED;
}

/* With no complete version to return to, the copies of a failed one keep trying. A failure from
 * before the call then says nothing about them: an operator may have mended its cause. */
static bool is_retried(const struct wait *wait, const struct blx__version *version)
{
	const struct blx__deployment *record = &wait->status.record;

	return version == blx__deployment_target(record) &&
	       version->version == wait->failed_before && blx__deployment_stable(record, 0) == NULL;
}

static int judge_retried(const struct wait *wait, blx_error *error)
{
	const struct status *status = &wait->status;
	const struct blx__deployment *record = &status->record;
	int64_t waited_ms = (int64_t)(blx__client_now_ns() - wait->begun_ns) / BLX__NS_PER_MS;
	bool is_stuck = status->stuck > 0 || record->waits_for == BLX__WAITS_FOR_CAPACITY ||
			record->waits_for == BLX__WAITS_FOR_PROGRAM;
	const char *cause = status->stuck == 0 && record->detail[0] != '\0' ? record->detail
			    : status->cause[0] != '\0'                      ? status->cause
						       : "its copies have yet to get healthy";

	if (is_stuck || waited_ms >= NOTICE_MS + record->update.deadline) {
		(void)blx__error_set(error, BLX_EFAILED,
			"deployment %s: version %" PRId64 " has failed: %s", wait->name,
			wait->failed_before, cause);
		return waited_ms >= NOTICE_MS ? BLX_EFAILED : BLX__AWAIT_PENDING;
	}
	(void)blx__error_set(error, BLX_ETIMEOUT,
		"deployment %s: version %" PRId64 " is being tried again: %s", wait->name,
		wait->failed_before, cause);
	return BLX__AWAIT_PENDING;
}

/* Returns the version that stands for this one: the same definition with later contents. */
static uint64_t follow_inputs(const struct blx__deployment *record, uint64_t number)
{
	for (size_t i = 0; blx__binding_version(record) > 0 && i < record->versions_count; i++) {
		const struct blx__version *version = &record->versions[i];

		if (version->cause == BLX__CAUSE_INPUTS && (uint64_t)version->from == number) {
			number = (uint64_t)version->version;
		}
	}
	return number;
}

/* An old copy that is down does not count, because the promotion may be its remedy. */
static bool only_awaits_promotion(const struct status *status)
{
	return status->record.waits_for == BLX__WAITS_FOR_PROMOTION &&
	       status->starting + status->ending == 0;
}

/* A later version, a stop or a start has come. The state of the awaited version is its outcome,
 * unless it was complete before: the call then waited for copies to start or to stop. */
static int judge_overtaken(
	const struct wait *wait, const struct blx__version *version, blx_error *error)
{
	const struct blx__version *target = blx__deployment_target(&wait->status.record);

	if ((uint64_t)version->version == wait->version && !wait->was_idle &&
		version->state == BLX__VERSION_COMPLETE && version->version != wait->was_complete) {
		return 0;
	}
	if ((uint64_t)target->version == wait->version) {
		return blx__error_set(error, BLX_ECONFLICT, "deployment %s: it was %s", wait->name,
			wait->was_idle ? "started again" : "stopped meanwhile");
	}
	return blx__error_set(error, BLX_ECONFLICT,
		"deployment %s: version %" PRId64 " has replaced version %" PRIu64, wait->name,
		target->version, wait->version);
}

static int judge(struct wait *wait, blx_error *error)
{
	const struct status *status = &wait->status;
	const struct blx__deployment *record = &status->record;
	const struct blx__version *version = blx__deployment_target(record);
	bool is_idle = blx__deployment_is_idle(record);
	char resume[BLX_NAME_SIZE + 48] = "";

	if (wait->version == 0 || (wait->is_for_latest && has_outlived_failure(status) &&
					  wait->version == (uint64_t)version[-1].version)) {
		wait->version = (uint64_t)(is_idle ? version : last_of_operator(status))->version;
	}
	wait->version = follow_inputs(record, wait->version);
	if (wait->version > (uint64_t)version->version) {
		return blx__error_set(error, BLX_ENOENT, "deployment %s has no version %" PRIu64,
			wait->name, wait->version);
	}
	while (version > record->versions && (uint64_t)version->version > wait->version) {
		version--;
	}
	if ((uint64_t)version->version == wait->version && version->state == BLX__VERSION_FAILED &&
		!(is_idle && version == blx__deployment_target(record))) {
		return is_retried(wait, version) ? judge_retried(wait, error)
						 : judge_failed(status, version, error);
	}
	if ((uint64_t)blx__deployment_target(record)->version != wait->version ||
		is_idle != wait->was_idle) {
		return judge_overtaken(wait, version, error);
	}
	if (is_settled(status) || (!is_idle && only_awaits_promotion(status))) {
		return 0;
	}
	if (status->busy[0] == '\0' && status->ready > 0 && vip_cause(status)[0] != '\0') {
		(void)blx__error_set(error, BLX_ETIMEOUT, "deployment %s: its address: %s",
			wait->name, vip_cause(status));
		return BLX__AWAIT_PENDING;
	}
	if (record->paused && !is_idle) {
		(void)snprintf(resume, sizeof resume,
			"; \"blixard deploy resume %s\" ends the pause", wait->name);
	}
	(void)blx__error_set(error, BLX_ETIMEOUT,
		"deployment %s: %s: of %zu copies, %zu are ready and %zu have version %" PRIu64
		"%s%s%s%s%s",
		wait->name, rollout_of(status), status->active + status->ending, status->ready,
		status->updated, wait->version, resume, record->detail[0] != '\0' ? "; " : "",
		record->detail, status->cause[0] != '\0' ? "; " : "", status->cause);
	return BLX__AWAIT_PENDING;
}

static bool awaits_start_of_target(const struct wait *wait)
{
	const struct blx__deployment *record = &wait->status.record;

	return !blx__deployment_is_idle(record) &&
	       (uint64_t)blx__deployment_target(record)->version == wait->version;
}

/* It is enough to watch one record that has to change. */
static int check(struct blx__await *await, blx_error *error)
{
	struct wait *wait = await->data;
	struct status *status = &wait->status;
	struct blx__verdict_reader verdicts = {
		.client = await->client, .until_ns = await->until_ns};
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	int rv;

	status->verdicts = &verdicts;
	opts.consistency = BLX_READ_LINEARIZABLE;
	rv = read_status(status, await->client, wait->name, &opts, await->until_ns, error);
	if (rv == 0 && !wait->has_read) {
		const struct blx__version *target = blx__deployment_target(&status->record);

		wait->has_read = true;
		wait->was_idle = blx__deployment_is_idle(&status->record);
		wait->was_complete = target->state == BLX__VERSION_COMPLETE ? target->version : 0;
		wait->failed_before = target->state == BLX__VERSION_FAILED ? target->version : 0;
		wait->begun_ns = blx__client_now_ns();
	}
	if (rv == 0 && !wait->has_puts) {
		rv = blx__deployment_check_puts(
			&status->record, wait->name, await->client, await->until_ns, error);
		wait->has_puts = rv == 0;
	}
	if (rv == 0) {
		rv = judge(wait, error);
		if (rv == BLX__AWAIT_PENDING && awaits_start_of_target(wait) &&
			blx__deployment_check_jobs(&status->record, wait->name, await->client,
				await->until_ns, error) != 0) {
			rv = BLX_EFAILED;
		}
	}
	if (rv == BLX__AWAIT_PENDING && wait->has_puts && status->busy[0] != '\0') {
		blx__await_record(await, BLX_RECORD_SERVICE, status->busy, status->busy_revision);
	} else if (rv == BLX__AWAIT_PENDING) {
		(void)blx__kind_path(BLX__KIND_DEPLOYMENT, wait->name, await->path, NULL);
		await->revision = status->revision;
	}
	status_finish(status);
	status->verdicts = NULL;
	blx__verdict_reader_finish(&verdicts);
	return rv;
}

int blx_deployment_wait(blx_client *client, const char *name, uint64_t version, uint32_t timeout_ms,
	blx_error *error)
{
	BLX__ENTER(error);

	BLX__CLEANUP_FREE struct wait *wait = blx__calloc(1, sizeof *wait);
	struct blx__await await = {.client = client,
		.until_ns = blx__until_ns(timeout_ms),
		.poll_ms = POLL_MS,
		.check = check,
		.data = wait};

	if (client == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "wait for a deployment: client must not be NULL");
	}
	if (wait == NULL) {
		return no_memory(error);
	}
	wait->name = name;
	wait->version = version;
	wait->is_for_latest = version == 0;
	return blx__await(&await, error);
}
