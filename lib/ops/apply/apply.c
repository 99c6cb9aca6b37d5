/* SPDX-License-Identifier: Apache-2.0 */
/* The public calls of "apply". */
#include <blixard/apply.h>

#include "core/base/opts.h"
#include "ops/apply/dump.h"
#include "ops/apply/on.h"
#include "ops/apply/run.h"
#include "ops/apply/wait.h"
#include "ops/apply/yaml_write.h"
#include "ops/base/json.h"
#include "ops/base/json_text.h"

#include <stdlib.h>
#include <string.h>

/* The first cluster version at which the command of each host reads "on". */
#define ON_VERSION 5

/* All pointers are owned, and may be NULL. */
struct blx_apply {
	struct desired desired;
	struct problems of_run; /* the last one */
	json_t *awaited;        /* of the last run, unless it has failed or was dry */
	bool has_grown;         /* files were added after that run */
	bool is_for_0_2;        /* it has a cluster whose hosts may still run release 0.2 */
	char *result;
	char *problems;
	char *text;
	const char **settings; /* their names, sorted */
};

static int apply_refuse(blx_error *error, int code, const char *why)
{
	return blx__error_set_write(error, code, BLX_OUTCOME_NOT_APPLIED, "apply: %s", why);
}

/* ---- files ------------------------------------------------------------------------ */

/* Fails if a file has brought more errors than there were before. */
static int apply_added(blx_apply *apply, size_t errors, blx_error *error)
{
	apply->has_grown = true;
	free(apply->settings);
	apply->settings = blx__names_sorted(apply->desired.entries[SECTION_SETTINGS]);
	if (apply->settings == NULL) {
		(void)blx__problems_no_memory(&apply->desired.problems);
	}
	return apply->desired.problems.errors > errors
		       ? blx__problems_error(&apply->desired.problems, error)
		       : 0;
}

int blx_apply_add_text(
	blx_apply *apply, const char *name, const void *text, size_t len, blx_error *error)
{
	BLX__ENTER(error);
	BLX__JSON_LOCALE;

	blx_error why = BLX_ERROR_INIT;
	blx_reader *reader = NULL;
	size_t errors;

	if (apply == NULL || (text == NULL && len > 0)) {
		return apply_refuse(error, BLX_EINVAL, "apply and text must not be NULL");
	}
	errors = apply->desired.problems.errors;
	if (len > BLX_APPLY_FILE_MAX) {
		(void)blx__problems_add(&apply->desired.problems, (struct place){name, 0},
			BLX_ETOOBIG, "more than %d bytes", BLX_APPLY_FILE_MAX);
	} else if (blx_reader_create(text, len, name, &reader, &why) != 0) {
		(void)blx__problems_add(
			&apply->desired.problems, (struct place){0}, why.code, "%s", why.message);
	} else {
		blx__desired_read(&apply->desired, name, NULL, reader);
	}
	blx_reader_free(reader);
	return apply_added(apply, errors, error);
}

int blx_apply_add_path(blx_apply *apply, const char *path, blx_error *error)
{
	BLX__ENTER(error);
	BLX__JSON_LOCALE;

	size_t errors;

	if (apply == NULL || path == NULL) {
		return apply_refuse(error, BLX_EINVAL, "apply and path must not be NULL");
	}
	errors = apply->desired.problems.errors;
	blx__desired_read_path(&apply->desired, path);
	return apply_added(apply, errors, error);
}

static bool may_run_0_2(const struct stored *stored)
{
	const json_t *version = json_object_get(stored->values[SECTION_SETTINGS], "version");

	return strtol(blx__field_string(version, "value"), NULL, 10) < ON_VERSION;
}

int blx_apply_add_cluster(
	blx_apply *apply, blx_client *client, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER(error);
	BLX__JSON_LOCALE;

	struct stored stored = {0};
	size_t errors;
	int rv = 0;

	if (apply == NULL || client == NULL) {
		return apply_refuse(error, BLX_EINVAL, "apply and client must not be NULL");
	}
	errors = apply->desired.problems.errors;
	for (size_t i = 0; rv == 0 && i < SECTIONS; i++) {
		rv = blx__stored_read(&stored, client, &blx__apply_sections[i], timeout_ms, error);
		/* Older access rules name neither jobs nor files, and a team may not see nodes. */
		if (rv == BLX_EPERM &&
			(i == SECTION_JOBS || i == SECTION_FILES || i == SECTION_NODES)) {
			rv = 0;
		}
	}
	if (rv == 0) {
		apply->is_for_0_2 = may_run_0_2(&stored);
		blx__dump_add(&apply->desired, &stored);
		rv = apply_added(apply, errors, error);
	}
	blx__stored_finish(&stored);
	return rv;
}

static bool apply_is_empty(const blx_apply *apply)
{
	for (size_t i = 0; i < SECTIONS; i++) {
		if (apply->desired.entries[i] != NULL) {
			return false;
		}
	}
	return apply->desired.rollback == NULL;
}

int blx_apply_add_rollback(blx_apply *apply, blx_client *client, const char *name, int64_t to,
	uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER_WRITE(error);
	BLX__JSON_LOCALE;

	blx_read_opts opts = {
		sizeof opts, .timeout_ms = timeout_ms, .consistency = BLX_READ_LINEARIZABLE};
	struct releases releases = {0};
	int rv;

	if (apply == NULL || client == NULL || !apply_is_empty(apply) ||
		to < BLX_RELEASE_PREVIOUS) {
		return apply_refuse(error, BLX_EINVAL,
			"a rollback needs an empty apply, a client, and the number of a release");
	}
	apply->has_grown = true;
	rv = blx__releases_read(
		&releases, client, &opts, 1U << SIDE_BEFORE | 1U << SIDE_AFTER, error);
	rv = rv != 0 ? rv : blx__rollback_add(&apply->desired, &releases, name, to, error);
	blx__releases_finish(&releases);
	return rv;
}

int blx_release_list(
	blx_client *client, const blx_read_opts *opts, char **ret_json, blx_error *error)
{
	BLX__ENTER(error);
	BLX__JSON_LOCALE;

	blx_read_opts taken;

	if (client == NULL || ret_json == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "list releases: client and ret_json must not be NULL");
	}
	if (BLX__OPTS(&taken, opts, BLX_READ_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	taken.size = sizeof taken;
	return blx__releases_list(client, &taken, ret_json, error);
}

int blx_apply_create(const void *text, size_t len, blx_apply **ret_apply, blx_error *error)
{
	BLX__ENTER(error);

	blx_apply *apply;
	int rv;

	if (ret_apply == NULL) {
		return apply_refuse(error, BLX_EINVAL, "ret_apply must not be NULL");
	}
	apply = calloc(1, sizeof *apply);
	rv = apply != NULL ? blx_apply_add_text(apply, NULL, text, len, error)
			   : apply_refuse(error, BLX_ENOMEM, "out of memory");
	if (rv != 0) {
		blx_apply_free(apply);
		return rv;
	}
	*ret_apply = apply;
	return 0;
}

void blx_apply_free(blx_apply *apply)
{
	if (apply != NULL) {
		blx__desired_finish(&apply->desired);
		blx__problems_finish(&apply->of_run);
		json_decref(apply->awaited);
		free(apply->result);
		free(apply->problems);
		free(apply->text);
		free(apply->settings);
		free(apply);
	}
}

const char *blx_apply_setting(const blx_apply *apply, size_t i)
{
	return apply != NULL && apply->settings != NULL &&
			       i < json_object_size(apply->desired.entries[SECTION_SETTINGS])
		       ? apply->settings[i]
		       : NULL;
}

int blx_apply_format(blx_apply *apply, int format, const char **ret_text, blx_error *error)
{
	BLX__ENTER(error);
	BLX__JSON_LOCALE;

	json_t *document;
	int rv = 0;

	if (apply == NULL || ret_text == NULL ||
		(format != BLX_APPLY_YAML && format != BLX_APPLY_JSON)) {
		return blx__error_set(error, BLX_EINVAL,
			"apply: needs apply, an enum blx_apply_syntax, and ret_text");
	}
	if (blx__desired_is_partial(&apply->desired)) {
		const blx_error *fatal = &apply->desired.problems.first_fatal;

		return fatal->code != 0 ? blx__error_set_write(error, fatal->code,
						  BLX_OUTCOME_NOT_APPLIED, "%s", fatal->message)
					: blx__problems_error(&apply->desired.problems, error);
	}
	free(apply->text);
	apply->text = NULL;
	document = blx__dump_document(&apply->desired, format == BLX_APPLY_YAML);
	/* Programs read the JSON, and find every constraint in one place there. */
	if (format == BLX_APPLY_JSON) {
		apply->text = blx__json_text_dump(document, JSON_INDENT(2));
	} else if (document != NULL && (apply->is_for_0_2 || blx__on_shorten(document) == 0)) {
		rv = blx__yaml_write(document, &apply->text, error);
	}
	json_decref(document);
	if (apply->text == NULL) {
		return rv != 0 ? rv : blx__error_set(error, BLX_ENOMEM, "apply: out of memory");
	}
	*ret_text = apply->text;
	return 0;
}

/* ---- runs ------------------------------------------------------------------------- */

/* A run reports the faults of the settings. If errors prevent it, they are listed nevertheless. */
static json_t *apply_list_problems(const blx_apply *apply)
{
	const struct desired *desired = &apply->desired;
	bool lacks_run = desired->problems.errors > 0 && apply->of_run.errors == 0;
	json_t *list = json_array();

	if (list == NULL || blx__problems_list(&desired->problems, list) != 0 ||
		blx__problems_list(lacks_run ? &desired->faults : &apply->of_run, list) != 0) {
		json_decref(list);
		return NULL;
	}
	blx__problems_sort(list);
	return list;
}

const char *blx_apply_problems(blx_apply *apply)
{
	json_t *list;

	if (apply == NULL) {
		return NULL;
	}
	list = apply_list_problems(apply);
	free(apply->problems);
	apply->problems = blx__json_text_dump(list, JSON_COMPACT);
	json_decref(list);
	return apply->problems;
}

const char *blx_apply_result(const blx_apply *apply)
{
	return apply != NULL ? apply->result : NULL;
}

void(blx_apply_opts_init)(blx_apply_opts *opts)
{
	blx__opts_init_first(opts, offsetof(blx_apply_opts, flags));
}

static void apply_forget_run(blx_apply *apply)
{
	blx__problems_finish(&apply->of_run);
	free(apply->result);
	apply->result = NULL;
	json_decref(apply->awaited);
	apply->awaited = NULL;
	apply->has_grown = false;
}

/* client NULL: checks the files alone. */
static int apply_perform(
	blx_client *client, blx_apply *apply, const blx_apply_opts *opts, blx_error *error)
{
	blx_error why = BLX_ERROR_INIT;
	struct run run = {.client = client,
		.desired = &apply->desired,
		.opts = *opts,
		.problems = &apply->of_run,
		.error = &why};
	int rv = blx__run(&run);
	bool has_written =
		run.applied > 0 ||
		(!opts->dry_run &&
			json_array_size(run.stopped) + json_array_size(run.restarted) > 0);
	json_t *result = run.has_result ? blx__run_result(&run) : NULL;

	if (result != NULL &&
		json_object_set_new(result, "problems", apply_list_problems(apply)) == 0) {
		apply->result = blx__json_text_dump(result, JSON_COMPACT);
	}
	if (rv != 0) {
		if (!has_written) {
			blx__error_outcome(&why, BLX_OUTCOME_NOT_APPLIED);
		}
		blx__error_copy(error, &why);
	} else if (apply->result == NULL) {
		rv = blx__error_set_write(error, BLX_ENOMEM,
			has_written ? BLX_OUTCOME_UNKNOWN : BLX_OUTCOME_NOT_APPLIED,
			"apply: describe the plan");
	} else if (!opts->dry_run) {
		apply->awaited = json_incref(run.effects.awaited);
	}
	json_decref(result);
	blx__run_finish(&run);
	return rv;
}

int blx_apply_check(blx_apply *apply, blx_error *error)
{
	BLX__ENTER(error);
	BLX__JSON_LOCALE;

	blx_apply_opts opts = BLX_APPLY_OPTS_INIT;
	int rv;

	if (apply == NULL) {
		return apply_refuse(error, BLX_EINVAL, "apply must not be NULL");
	}
	apply_forget_run(apply);
	opts.dry_run = 1;
	rv = apply_perform(NULL, apply, &opts, error);
	/* So a caller that needs no contents and no programs can ignore BLX_ENOENT. */
	if (rv != 0 && !blx__desired_is_partial(&apply->desired)) {
		return rv;
	}
	return apply->desired.problems.errors > 0
		       ? blx__problems_error(&apply->desired.problems, error)
		       : rv;
}

static bool is_label(const char *label)
{
	size_t len = strlen(label);
	json_t *string = len > 0 && len <= RELEASE_LABEL_MAX ? json_string(label) : NULL;
	bool is = string != NULL;

	json_decref(string);
	for (size_t i = 0; is && i < len; i++) {
		is = (unsigned char)label[i] >= ' ' && label[i] != 0x7f;
	}
	return is;
}

int blx_apply_run(
	blx_client *client, blx_apply *apply, const blx_apply_opts *opts, blx_error *error)
{
	BLX__ENTER(error);
	BLX__JSON_LOCALE;

	blx_apply_opts taken;

	if (client == NULL || apply == NULL) {
		return apply_refuse(error, BLX_EINVAL, "client and apply must not be NULL");
	}
	apply_forget_run(apply);
	if (BLX__WRITE_OPTS(&taken, opts, BLX_APPLY_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	if (taken.plan != NULL && strlen(taken.plan) != PLAN_ID_SIZE - 1) {
		return apply_refuse(error, BLX_EINVAL, "plan must be the id of an earlier result");
	}
	if (taken.label != NULL && !is_label(taken.label)) {
		return apply_refuse(error, BLX_EINVAL,
			"the label must be a line of 1 to 100 bytes in UTF-8, such as a commit");
	}
	if (taken.prune && apply->desired.rollback != NULL) {
		return apply_refuse(error, BLX_EINVAL, "a rollback cannot prune");
	}
	if ((taken.flags & ~(uint64_t)(BLX_APPLY_RESTART | BLX_APPLY_STOP | BLX_APPLY_RETRY |
				       BLX_APPLY_JOBS_DONE)) != 0) {
		return apply_refuse(error, BLX_EINVAL, "flags must be of enum blx_apply_flags");
	}
	/* What could not be read is missing, and would be pruned. */
	return apply->desired.problems.errors > 0
		       ? blx__problems_error(&apply->desired.problems, error)
		       : apply_perform(client, apply, &taken, error);
}

int blx_apply_wait(blx_client *client, blx_apply *apply, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER(error);
	BLX__JSON_LOCALE;

	json_t *result;
	char *text;
	int rv;

	if (client == NULL || apply == NULL || apply->awaited == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"wait: needs a client, and an apply whose last run has succeeded and was "
			"not dry");
	}
	result = json_loads(apply->result, 0, NULL);
	rv = result != NULL ? blx__apply_wait(client, apply->has_grown ? NULL : &apply->desired,
				      apply->awaited, timeout_ms, result, error)
			    : BLX_ENOMEM;
	text = blx__json_text_dump(result, JSON_COMPACT);
	json_decref(result);
	if (text == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "wait: out of memory");
	}
	free(apply->result);
	apply->result = text;
	return rv;
}
