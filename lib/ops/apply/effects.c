/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/effects.h"

#include "ops/apply/files.h"
#include "ops/apply/sources.h"
#include "ops/apply/jobs.h"
#include "ops/base/json.h"
#include "ops/base/json_text.h"
#include "ops/base/timeout.h"
#include "ops/vm/call.h"

#include <blixard/blixard.h>
#include <stdlib.h>

/* One of these changes with each start, and with each failure. */
static const char *const start_marks[] = {
	"epoch", "restarted", "failures", "started_with", "inputs_digest", NULL};

struct search {
	struct effects *effects;
	const struct plan *plan;
	blx_client *client; /* NULL: no host is asked, or no further one */
	uint32_t timeout_ms;
	struct sources sources;
	int code;
};

/* A service, deployment, VM or job. */
struct subject {
	size_t section;
	const char *name;
	const json_t *fields; /* those that change; NULL: none */
	json_t *item;         /* owned; for effects->awaited */
};

static void search_note(struct search *search, int rv)
{
	if (rv != 0 && search->code == 0) {
		search->code = BLX_ENOMEM;
	}
}

static json_t *subject_named(const struct subject *subject)
{
	return json_pack("{s:s, s:s}", "kind", blx__apply_sections[subject->section].kind, "name",
		subject->name);
}

static void subject_mark(struct search *search, const struct subject *subject, const char *key)
{
	search_note(search, json_object_set_new(subject->item, key, json_true()));
}

static bool subject_changes(const struct subject *subject, const char *const *names)
{
	while (*names != NULL && json_object_get(subject->fields, *names) == NULL) {
		names++;
	}
	return *names != NULL;
}

/* Returns the stored record if it may have the word, and otherwise NULL. */
static json_t *stored_with(
	const struct search *search, size_t section, const char *name, const char *word)
{
	const char *text = blx__field_string(
		json_object_get(search->plan->stored->values[section], name), "value");

	return strstr(text, word) != NULL ? json_loads(text, 0, NULL) : NULL;
}

/* ---- restarts --------------------------------------------------------------------- */

/* Asks the library about a service with these changes. fields may be NULL. */
static bool is_pending_with(const json_t *record, const json_t *fields)
{
	json_t *changed = json_copy((json_t *)(uintptr_t)record);
	blx_record *service = NULL;
	const char *name;
	json_t *field;
	char *text;
	int is = 0;

	json_object_foreach((json_t *)(uintptr_t)fields, name, field)
	{
		(void)json_object_set(changed, name, json_object_get(field, "to"));
	}
	text = blx__json_text_dump(changed, JSON_COMPACT);
	if (text != NULL &&
		blx_record_create(BLX_RECORD_SERVICE, text, strlen(text), &service, NULL) == 0) {
		(void)blx_service_is_restart_pending(service, &is, NULL);
	}
	blx_record_free(service);
	free(text);
	json_decref(changed);
	return is != 0;
}

static bool is_restarting(const json_t *record)
{
	return blx__field_number(record, "restart") > blx__field_number(record, "restarted");
}

/* A put just before the run, such as that of a secret, is not in the record yet. */
static bool has_unreported_input(struct search *search, const json_t *record)
{
	bool has = false;

	if (search->code == 0) {
		search->code = blx__sources_have_changed(&search->sources, record, &has);
	}
	return has;
}

static bool service_needs_restart(
	struct search *search, const struct subject *subject, const json_t *record)
{
	static const char *const inputs[] = {
		"command", "env", "secrets", "files", "enforce", "secret_env", NULL};
	bool reloads = json_is_true(json_object_get(record, "reload"));
	bool has_new_file = !reloads && json_object_get(search->plan->touched[SECTION_SERVICES],
						subject->name) != NULL;
	/* The record of an installed unit without inputs has no digest to compare. */
	bool has_first_inputs =
		blx__field_number(record, "started_with") == 0 && subject_changes(subject, inputs);

	if (!has_new_file && subject->fields == NULL && is_restarting(record)) {
		return false;
	}
	/* After an earlier change of a file, this one may bring back the content that runs. */
	if (has_first_inputs ||
		(has_new_file && !json_is_true(json_object_get(record, "inputs_changed")))) {
		subject_mark(search, subject, "outdated");
	}
	if (has_new_file || has_first_inputs || is_pending_with(record, subject->fields)) {
		return true;
	}
	if (reloads || !has_unreported_input(search, record)) {
		return false;
	}
	subject_mark(search, subject, "outdated");
	return true;
}

/* Only its host knows which runner a guest has booted. A host that does not answer ends the
 * questions, so that they cannot add up to minutes. */
static bool guest_has_other_runner(
	struct search *search, const struct subject *subject, const json_t *record)
{
	const json_t *change = json_object_get(subject->fields, "config_hash");
	const char *hash = change != NULL ? blx__field_string(change, "to")
					  : blx__field_string(record, "config_hash");
	struct vm_call call = {.client = search->client,
		.name = subject->name,
		.deadline_ms = blx__timeout_begin(search->timeout_ms)};
	blx_error why = BLX_ERROR_INIT;
	json_t *runner = NULL;
	bool has;

	if (hash[0] == '\0' || json_is_true(json_object_get(record, "forced"))) {
		return false;
	}
	if (search->client == NULL || !blx__field_is(record, "state", "Running") ||
		blx__vm_ask_runner(&call, blx__field_string(record, "host_node"), &runner, &why) !=
			0) {
		search->client = blx_err_is_temporary(why.code) ? NULL : search->client;
		search->code = why.code == BLX_ECANCELED ? why.code : search->code;
		return change != NULL;
	}
	has = !blx__field_is(runner, "booted", "") && !blx__field_is(runner, "booted", hash);
	if (!blx__field_is(runner, "hash", hash)) {
		search_note(search, json_object_set_new(subject->item, "obstacle",
					    json_sprintf("%s does not have the runner %s yet",
						    blx__field_string(record, "host_node"), hash)));
	}
	json_decref(runner);
	return has;
}

static bool vm_needs_restart(
	struct search *search, const struct subject *subject, const json_t *record)
{
	json_t *service = stored_with(search, SECTION_SERVICES, subject->name, "\"owner\"");
	json_t *timeout = json_object_get(subject->fields, "stop_timeout");
	bool needs = (subject->fields != NULL || !is_restarting(record)) &&
		     (guest_has_other_runner(search, subject, record) || timeout != NULL ||
			     is_pending_with(service, NULL));

	if (needs) {
		subject_mark(search, subject, "outdated");
	}
	json_decref(service);
	return needs;
}

static void search_restart(struct search *search, const struct subject *subject)
{
	bool is_vm = subject->section == SECTION_VMS;
	const char *host = is_vm ? "host_node" : "owner";
	json_t *record = stored_with(search, subject->section, subject->name, host);
	json_t *before;

	/* What the plan starts does not run, or is about to stop. */
	if (blx__field_is(record, host, "") || !blx__field_is(record, "wanted", "Running")) {
		json_decref(record);
		return;
	}
	before = json_object();
	for (const char *const *mark = start_marks; *mark != NULL; mark++) {
		search_note(search,
			json_object_set_new(before, *mark,
				json_integer(json_integer_value(json_object_get(record, *mark)))));
	}
	search_note(search, json_object_set_new(subject->item, "before", before));
	if ((is_vm ? vm_needs_restart : service_needs_restart)(search, subject, record)) {
		search_note(
			search, json_array_append(search->effects->restart_pending, subject->item));
	}
	json_decref(record);
}

bool blx__effects_is_same_start(const json_t *awaited, const blx_record *record)
{
	const json_t *before = json_object_get(awaited, "before");
	bool is = before != NULL;

	for (const char *const *mark = start_marks; is && *mark != NULL; mark++) {
		int64_t now = blx_record_integer(record, *mark); /* a VM lacks some */

		is = now == INT64_MIN || now == json_integer_value(json_object_get(before, *mark));
	}
	return is;
}

/* ---- all subjects ----------------------------------------------------------------- */

/* After a rollback, the migration of an undone release may still change the data. */
static bool job_is_awaited(const struct search *search, const char *name)
{
	json_t *given = json_loads(
		blx__field_string(
			json_object_get(search->plan->desired->entries[SECTION_JOBS], name),
			"value"),
		0, NULL);
	bool is = blx__job_runs_once(given) ||
		  (search->plan->desired->rollback != NULL && given != NULL &&
			  blx__field_is(given, "calendar", ""));

	json_decref(given);
	return is;
}

static void search_version(struct search *search, const struct subject *subject)
{
	json_t *record = stored_with(search, SECTION_DEPLOYMENTS, subject->name, "versions");
	json_t *versions = json_object_get(record, "versions");
	json_t *last =
		json_object_get(json_array_get(versions, json_array_size(versions) - 1), "version");

	if (last != NULL) {
		search_note(search, json_object_set(subject->item, "version", last));
	}
	json_decref(record);
}

static void search_subject(struct search *search, size_t section, const char *name)
{
	const struct plan *plan = search->plan;
	struct subject subject = {section, name,
		json_object_get(json_array_get(plan->changes, blx__plan_find(plan, section, name)),
			"fields"),
		NULL};
	bool is_given = false;
	bool runs = section == SECTION_JOBS
			    ? job_is_awaited(search, name)
			    : blx__after_runs(&plan->after, section, name, &is_given);
	bool stops = blx__field_is(json_object_get(subject.fields, "wanted"), "from", "Running");

	if (!runs && !is_given && section != SECTION_JOBS &&
		json_object_get(plan->desired->entries[section], name) != NULL) {
		search_note(search, json_array_append_new(search->effects->left_stopped,
					    subject_named(&subject)));
	}
	if (!runs && !stops) {
		return;
	}
	subject.item = subject_named(&subject);
	if (stops) {
		subject_mark(search, &subject, "stops");
	} else if (section == SECTION_SERVICES || section == SECTION_VMS) {
		search_restart(search, &subject);
	} else if (section == SECTION_DEPLOYMENTS) {
		search_version(search, &subject);
	} else if (plan->desired->rollback != NULL) {
		subject_mark(search, &subject, "returned");
	} else if (subject.fields == NULL &&
		   json_object_get(search->plan->touched[SECTION_JOBS], name) != NULL) {
		subject_mark(search, &subject, "outdated");
	}
	search_note(search, json_array_append_new(search->effects->awaited, subject.item));
}

static void search_section(struct search *search, size_t section)
{
	json_t *entries = search->plan->desired->entries[section];
	json_t *touched = search->plan->touched[section];
	json_t *all = touched != NULL ? json_copy(touched) : json_object();
	const char **names =
		all != NULL && (entries == NULL || json_object_update(all, entries) == 0)
			? blx__names_sorted(all)
			: NULL;

	search_note(search, names == NULL);
	for (size_t i = 0; names != NULL && names[i] != NULL && search->code == 0; i++) {
		search_subject(search, section, names[i]);
	}
	free((void *)names);
	json_decref(all);
}

int blx__effects_find(
	struct effects *effects, const struct plan *plan, blx_client *client, uint32_t timeout_ms)
{
	struct search search = {.effects = effects,
		.plan = plan,
		.client = client,
		.timeout_ms = timeout_ms,
		.sources = {.client = client, .timeout_ms = timeout_ms}};

	*effects = (struct effects){json_array(), json_array(), json_array()};
	search_note(&search, effects->left_stopped == NULL || effects->restart_pending == NULL ||
				     effects->awaited == NULL);
	for (size_t i = SECTION_SERVICES; i < SECTIONS; i++) {
		search_section(&search, i);
	}
	blx__sources_finish(&search.sources);
	return search.code;
}

void blx__effects_finish(struct effects *effects)
{
	json_decref(effects->left_stopped);
	json_decref(effects->restart_pending);
	json_decref(effects->awaited);
	*effects = (struct effects){0};
}
