/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/api/deployment.h"

#include "client/handle/client.h"
#include "client/kit/change.h"
#include "core/base/mem.h"
#include "core/base/opts.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define TRIES_MAX 64

static int no_memory(blx_error *error)
{
	return blx__error_set(error, BLX_ENOMEM, "out of memory");
}

/* Takes the result of a setter of jansson. */
static int changed(int rv, blx_error *error)
{
	return rv == 0 ? 0 : no_memory(error);
}

int blx__deployment_path(const char *name, char ret_path[BLX__PATH_TEXT_SIZE], blx_error *error)
{
	int rv = blx__deployment_name_check(name, error);

	if (rv == 0) {
		(void)snprintf(ret_path, BLX__PATH_TEXT_SIZE, "/" BLX__DEPLOYMENTS_DIR "/%s", name);
	}
	return rv;
}

int blx__deployment_absent(const char *name, blx_error *error)
{
	return blx__error_set(error, BLX_ENOENT, "there is no deployment %.64s", name);
}

/* ---- an edit -------------------------------------------------------------------- */

json_t *blx__deployment_definition(
	const struct blx__deployment *deployment, const struct blx__version *version)
{
	json_t *definition =
		json_pack("{s:O, s:O}", "copies", json_object_get(deployment->root, "copies"),
			"wanted", json_object_get(deployment->root, "wanted"));
	json_t *update = json_object_get(deployment->root, "update");

	if (json_object_update(definition, version->template) != 0 ||
		(json_object_size(update) > 0 &&
			json_object_set(definition, "update", update) != 0)) {
		json_decref(definition);
		return NULL;
	}
	(void)json_object_del(definition, BLX__TEMPLATE_RESTART);
	return definition;
}

static json_t *current_definition(const struct blx__deployment *deployment)
{
	return deployment->root != NULL
		       ? blx__deployment_definition(deployment, blx__deployment_target(deployment))
		       : json_object();
}

/* Adds those of the fields in which the two differ. Returns -1 if out of memory. */
static int add_differences(json_t *diff, json_t *fields, json_t *before, json_t *after)
{
	const char *field;
	json_t *value;
	int rv = fields == NULL ? -1 : 0;

	json_object_foreach(fields, field, value)
	{
		json_t *from = json_object_get(before, field);
		json_t *to = json_object_get(after, field);

		if (!json_equal(from, to)) {
			rv |= json_object_set_new(
				diff, field, json_pack("{s:O?, s:O?}", "from", from, "to", to));
		}
	}
	return rv;
}

static int compare(
	struct blx__deployment_edit *edit, const struct blx__deployment *after, blx_error *error)
{
	json_t *from = current_definition(&edit->before);
	json_t *to = current_definition(after);
	int rv;

	edit->diff = json_object();
	rv = edit->diff == NULL || add_differences(edit->diff, to, from, to) != 0 ||
	     add_differences(edit->diff, from, from, to) != 0;
	json_decref(from);
	json_decref(to);
	return changed(rv, error);
}

/* Refuses what the store would refuse. */
static int conclude(struct blx__deployment_edit *edit, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__deployment *after = blx__calloc(1, sizeof *after);
	BLX__CLEANUP_FREE struct blx__service *template = blx__malloc(sizeof *template);
	int rv = after == NULL || template == NULL ? no_memory(error) : 0;

	if (rv == 0 && edit->after != NULL && !json_equal(edit->after, edit->before.root)) {
		/* A wait must not end on that before the leader has seen the change. */
		if (edit->before.waits_for == BLX__WAITS_FOR_PROMOTION) {
			(void)json_object_del(edit->after, "waits_for");
			(void)json_object_del(edit->after, "detail");
		}
		edit->text = blx__deployment_encode(edit->after);
		rv = edit->text != NULL ? 0 : no_memory(error);
	}
	if (rv == 0 && edit->after != NULL) {
		rv = blx__deployment_read(json_incref(edit->after), after, error);
	}
	if (rv != 0) {
		return rv;
	}
	if (edit->after != NULL) {
		edit->version = (uint64_t)blx__deployment_target(after)->version;
		rv = blx__deployment_template(
			edit->name, blx__deployment_target(after), template, error);
	}
	rv = rv != 0 ? rv : compare(edit, after, error);
	blx__deployment_finish(after);
	return rv;
}

int blx__deployment_edit_plan(
	struct blx__deployment_edit *edit, const char *stored, size_t len, blx_error *error)
{
	blx_error why = BLX_ERROR_INIT;
	int rv;

	blx__deployment_edit_finish(edit);
	if (stored == NULL && !edit->may_create) {
		return blx__deployment_absent(edit->name, error);
	}
	rv = stored != NULL ? blx__deployment_decode(stored, len, &edit->before, &why) : 0;
	if (rv == 0) {
		edit->after = stored != NULL ? json_deep_copy(edit->before.root) : json_object();
		rv = edit->after != NULL ? edit->change(edit, &why) : no_memory(&why);
	}
	rv = rv != 0 ? rv : conclude(edit, &why);
	if (rv != 0 && edit->is_named) {
		blx__error_copy(error, &why);
		return rv;
	}
	return rv == 0 ? 0
		       : blx__error_set(
				 error, rv, "deployment %s: %.400s", edit->name, why.message);
}

/* The transaction keeps its first error for the commit. */
void blx__deployment_edit_add(
	const struct blx__deployment_edit *edit, blx_txn *txn, uint64_t revision)
{
	char path[BLX__PATH_TEXT_SIZE];

	(void)blx__deployment_path(edit->name, path, NULL);
	(void)(revision > 0 ? blx_txn_if_revision(txn, path, revision)
			    : blx_txn_if_absent(txn, path));
	if (edit->text != NULL) {
		(void)blx_txn_put(txn, path, edit->text, strlen(edit->text));
	} else if (edit->after == NULL && revision > 0) {
		(void)blx_txn_delete(txn, path);
	}
}

void blx__deployment_edit_finish(struct blx__deployment_edit *edit)
{
	blx__deployment_finish(&edit->before);
	json_decref(edit->after);
	json_decref(edit->diff);
	blx__free(edit->text);
	edit->after = NULL;
	edit->diff = NULL;
	edit->text = NULL;
}

static int commit(const struct blx__deployment_edit *edit, blx_client *client, uint64_t revision,
	uint64_t until_ns, blx_error *error)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	blx_txn *txn;
	int rv;

	if (blx_txn_create(&txn) != 0) {
		return no_memory(error);
	}
	blx__deployment_edit_add(edit, txn, revision);
	opts.timeout_ms = blx__left_ms(until_ns);
	rv = blx_txn_commit(client, txn, &opts, NULL, error);
	blx_txn_free(txn);
	return rv;
}

/* Makes one attempt. Sets *revision to that of the record, if it was to be written. */
static int run_once(struct blx__deployment_edit *edit, blx_client *client, const char *path,
	uint64_t until_ns, uint64_t *revision, blx_error *error)
{
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	blx_error why = BLX_ERROR_INIT;
	blx_value *value = NULL;
	int rv;

	opts.timeout_ms = blx__left_ms(until_ns);
	rv = blx_get_consistent(client, path, &opts, &value, NULL, &why);
	if (rv != 0 && rv != BLX_ENOENT) {
		blx__error_copy(error, &why);
		return rv;
	}
	rv = blx__deployment_edit_plan(edit, rv == 0 ? blx_value_data(value) : NULL,
		rv == 0 ? blx_value_len(value) : 0, error);
	if (rv == 0 && (edit->text != NULL || edit->after == NULL)) {
		*revision = value != NULL ? blx_value_revision(value) : 0;
		rv = commit(edit, client, *revision, until_ns, error);
	}
	blx_value_free(value);
	return rv;
}

int blx__deployment_edit_run(struct blx__deployment_edit *edit, blx_client *client,
	uint32_t timeout_ms, blx_error *error)
{
	uint64_t until_ns = blx__until_ns(timeout_ms);
	uint64_t revision = UINT64_MAX;
	char path[BLX__PATH_TEXT_SIZE];

	if (client == NULL) {
		return blx__error_set(error, BLX_EINVAL, "a deployment: client must not be NULL");
	}
	if (blx__deployment_path(edit->name, path, error) != 0) {
		return BLX_EINVAL;
	}
	for (int tries = 0; tries < TRIES_MAX; tries++) {
		blx_error why = BLX_ERROR_INIT;
		uint64_t before = revision;
		int rv = run_once(edit, client, path, until_ns, &revision, &why);

		/* With the same revision as before, the edit itself was refused. */
		if (rv != BLX_ECONFLICT || revision == before) {
			if (rv != 0) {
				blx__error_copy(error, &why);
			}
			return blx__consensus_failed(rv, error);
		}
	}
	return blx__error_set(error, BLX_EBUSY,
		"deployment %s: too many concurrent changes; try again", edit->name);
}

/* ---- steering ------------------------------------------------------------------- */

static int steer(blx_client *client, const char *name,
	int (*change)(struct blx__deployment_edit *, blx_error *), void *data, uint32_t timeout_ms,
	blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct blx__deployment_edit edit = {.name = name, .change = change, .data = data};
	int rv = blx__deployment_edit_run(&edit, client, timeout_ms, error);

	blx__deployment_edit_finish(&edit);
	return rv;
}

static json_t *last_version(const struct blx__deployment_edit *edit)
{
	json_t *list = json_object_get(edit->after, "versions");

	return json_array_get(list, json_array_size(list) - 1);
}

int blx__deployment_edit_remove(struct blx__deployment_edit *edit, blx_error *error)
{
	if (edit->before.root != NULL && !blx__deployment_is_idle(&edit->before)) {
		return blx__error_set(error, BLX_ECONFLICT,
			"it can only be removed while it is stopped; run \"blixard deploy stop "
			"%s\" "
			"first",
			edit->name);
	}
	json_decref(edit->after);
	edit->after = NULL;
	return 0;
}

int blx_deployment_remove(
	blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	return steer(client, name, blx__deployment_edit_remove, NULL, timeout_ms, error);
}

static int change_pause(struct blx__deployment_edit *edit, blx_error *error)
{
	return changed(json_object_set_new(edit->after, "paused", json_true()), error);
}

int blx_rollout_pause(blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	return steer(client, name, change_pause, NULL, timeout_ms, error);
}

static int change_resume(struct blx__deployment_edit *edit, blx_error *error)
{
	(void)error;
	(void)json_object_del(edit->after, "paused");
	return 0;
}

int blx_rollout_resume(blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	return steer(client, name, change_resume, NULL, timeout_ms, error);
}

static int change_promote(struct blx__deployment_edit *edit, blx_error *error)
{
	const struct blx__version *target = blx__deployment_target(&edit->before);

	if (target->state != BLX__VERSION_PENDING || target->cause == BLX__CAUSE_REVERT) {
		return blx__error_set(error, BLX_ECONFLICT,
			"no version waits for its promotion; see \"blixard deploy history %s\"",
			edit->name);
	}
	return changed(json_object_set_new(last_version(edit), "promoted", json_true()), error);
}

int blx_rollout_promote(blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	return steer(client, name, change_promote, NULL, timeout_ms, error);
}

static int change_restart(struct blx__deployment_edit *edit, blx_error *error)
{
	const struct blx__version *target = blx__deployment_target(&edit->before);
	struct blx__version next = {.cause = BLX__CAUSE_RESTART,
		.from = target->version,
		.created_at = blx__wall_ns(),
		.template = json_copy(target->template)};
	int rv = json_object_set_new(
		next.template, BLX__TEMPLATE_RESTART, json_integer(target->version + 1));

	rv = rv != 0 ? rv : blx__deployment_add_version(edit->after, &next);
	json_decref(next.template);
	return changed(rv, error);
}

int blx_rollout_restart(blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	return steer(client, name, change_restart, NULL, timeout_ms, error);
}

static const struct blx__version *find_version(
	const struct blx__deployment *deployment, uint64_t number)
{
	for (size_t i = 0; number != 0 && i < deployment->versions_count; i++) {
		if ((uint64_t)deployment->versions[i].version == number) {
			return &deployment->versions[i];
		}
	}
	return number != 0 ? NULL
			   : blx__deployment_stable(
				     deployment, blx__deployment_target(deployment)->digest);
}

static int change_rollback(struct blx__deployment_edit *edit, blx_error *error)
{
	uint64_t number = *(const uint64_t *)edit->data;
	const struct blx__version *from = find_version(&edit->before, number);
	int rv;

	if (from == NULL) {
		return number != 0 ? blx__error_set(error, BLX_ENOENT,
					     "it has no version %" PRIu64
					     "; see \"blixard deploy history %s\"",
					     number, edit->name)
				   : blx__error_set(error, BLX_ENOENT,
					     "no complete version differs from the current one");
	}
	(void)json_object_del(edit->after, "paused");
	rv = blx__deployment_add_version(
		edit->after, &(struct blx__version){.cause = BLX__CAUSE_ROLLBACK,
				     .from = from->version,
				     .created_at = blx__wall_ns(),
				     .template = from->template});
	return changed(
		rv != 0 ? rv : json_object_set_new(last_version(edit), "promoted", json_true()),
		error);
}

int blx_rollout_rollback(blx_client *client, const char *name, uint64_t version,
	uint32_t timeout_ms, blx_error *error)
{
	return steer(client, name, change_rollback, &version, timeout_ms, error);
}
