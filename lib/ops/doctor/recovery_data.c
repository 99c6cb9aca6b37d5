/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the copy of data with which a service of a recovered cluster should go on. The advice names
 * a node only if all hosts have answered, and that node's directory has a stamp which proves that
 * it is the newest copy and no older than the backup. Files without a stamp prove nothing: a
 * package creates an empty database when it is installed.
 */
#include "ops/base/utc.h"
#include "ops/doctor/findings_recovery.h"

#include <blixard/blixard.h>
#include <blixard/channel.h>
#include <stdio.h>

#define READ_MS    1000
#define INSPECT_MS 3000 /* a host counts the files for at most 2 s */
#define BUDGET_MS  8000 /* for all questions */

struct waiting {
	const char *name;
	char word[EXAM_WORD_SIZE]; /* the name in a command */
	const json_t *record;
	const char *path;
	json_t *copies;
	const json_t *kept;    /* the latest stamp that the backup does not know; NULL: none */
	const char *kept_node; /* whose host has written it */
};

static json_int_t integer_of(const json_t *object, const char *key)
{
	return json_integer_value(json_object_get(object, key));
}

static bool has_started_here(const json_t *survey, const json_t *record)
{
	return blx__field_number(record, "epoch") >= blx__survey_recovery_revision(survey);
}

static void find_kept(const json_t *survey, struct waiting *data)
{
	const char *node;
	json_t *report;

	json_object_foreach(json_object_get(survey, "reports"), node, report)
	{
		const json_t *leftovers = json_object_get(report, "leftovers");
		const json_t *stamps = json_object_get(leftovers, "stamps");

		for (size_t i = 0; blx__field_number(leftovers, "recovery") ==
					   blx__survey_recovery_revision(survey) &&
				   i < json_array_size(stamps);
			i++) {
			const json_t *stamp = json_array_get(stamps, i);

			if (blx__field_is(stamp, "service", data->name) &&
				integer_of(stamp, "epoch") >= integer_of(data->kept, "epoch")) {
				data->kept = stamp;
				data->kept_node = node;
			}
		}
	}
}

/* ---- the survey ------------------------------------------------------------------- */

/* NULL: it cannot be read. */
static json_t *read_service(blx_client *client, const char *name)
{
	blx_read_opts opts = {.size = sizeof opts, .timeout_ms = READ_MS};
	blx_record *record = NULL;
	char *text = NULL;
	json_t *root =
		blx_record_get(client, BLX_RECORD_SERVICE, name, &opts, &record, NULL) == 0 &&
				blx_record_json(record, NULL, &text, NULL) == 0
			? json_loads(text, 0, NULL)
			: NULL;

	blx_free(text);
	blx_record_free(record);
	return root;
}

/* A node that does not answer gets null. NULL: out of memory. */
static json_t *inspect_copies(
	blx_client *client, const json_t *survey, const char *name, int64_t until_ms)
{
	json_t *copies = json_object();
	const char *node;
	json_t *record;

	json_object_foreach(json_object_get(survey, "nodes"), node, record)
	{
		char *text = NULL;

		if (json_object_get(json_object_get(survey, "metrics"), node) == NULL ||
			json_is_true(json_object_get(record, "drivers_only"))) {
			continue;
		}
		if (blx__utc_now_ms() < until_ms) {
			(void)blx_service_inspect_data(client, name, node, INSPECT_MS, &text, NULL);
		}
		(void)json_object_set_new(
			copies, node, text != NULL ? json_loads(text, 0, NULL) : json_null());
		blx_free(text);
	}
	return copies;
}

static bool is_chosen(const json_t *record)
{
	return !blx__field_is(record, "data_accepted", "") ||
	       (json_is_true(json_object_get(json_object_get(record, "data"), "none")) &&
		       !blx__field_is(record, "prefer", ""));
}

static bool needs_node(const json_t *record)
{
	const json_t *data = json_object_get(record, "data");

	return !blx__field_is(data, "path", "") && !json_is_true(json_object_get(data, "shared")) &&
	       (integer_of(json_object_get(record, "data_stamp"), "id") != 0 ||
		       integer_of(record, "epoch") != 0);
}

static bool may_wait(const json_t *survey, const json_t *record, bool has_kept)
{
	bool is_refused = blx__field_is(record, "reason", "NoData");

	if (!blx__field_is(record, "wanted", "Running") || is_chosen(record)) {
		return false;
	}
	if (has_started_here(survey, record)) { /* an operator may have named a wrong node */
		return is_refused && needs_node(record) &&
		       json_array_size(json_object_get(record, "data_nodes")) > 0;
	}
	return has_kept || needs_node(record) || (is_refused && integer_of(record, "epoch") != 0);
}

void blx__survey_add_recovered_data(blx_client *client, json_t *survey)
{
	int64_t until_ms = blx__utc_now_ms() + BUDGET_MS;
	json_t *all = blx__survey_recovery_revision(survey) > 0 ? json_object() : NULL;
	const char *name;
	json_t *summary;

	json_object_foreach(all != NULL ? json_object_get(survey, "services") : NULL, name, summary)
	{
		struct waiting data = {.name = name};
		json_t *record;

		if (!blx__field_is(summary, "wanted", "Running") ||
			blx__field_is(summary, "state", "Running")) {
			continue;
		}
		find_kept(survey, &data);
		record = data.kept != NULL || blx__field_is(summary, "reason", "NoData") ||
					 json_is_true(json_object_get(summary, "has_data_or_parts"))
				 ? read_service(client, name)
				 : NULL;
		if (may_wait(survey, record, data.kept != NULL)) {
			(void)json_object_set_new(all, name,
				json_pack("{s:O, s:o}", "record", record, "copies",
					inspect_copies(client, survey, name, until_ms)));
		}
		json_decref(record);
	}
	(void)json_object_set_new(json_object_get(survey, "recovery"), "data", all);
}

/* ---- the copies ------------------------------------------------------------------- */

/* Returns the stamp of a whole copy on which the service has run; NULL: it is none. */
static const json_t *stamp_of(const struct waiting *data, const char *node)
{
	const json_t *copy = json_object_get(data->copies, node);
	const json_t *stamp = json_object_get(copy, "stamp");

	return blx__field_is(copy, "content", "files") &&
			       blx__field_is(stamp, "state", "current") &&
			       blx__field_is(stamp, "service", data->name) &&
			       blx__field_is(stamp, "node", node)
		       ? stamp
		       : NULL;
}

/* Returns the node with the last stamp of the record's data; NULL: none is as new as the record. */
static const char *find_newest(const struct waiting *data)
{
	const json_t *recorded = json_object_get(data->record, "data_stamp");
	json_int_t serial = integer_of(recorded, "serial");
	const char *newest = NULL;
	const char *node;
	json_t *copy;

	json_object_foreach(data->copies, node, copy)
	{
		const json_t *stamp = json_object_get(copy, "stamp");

		if (integer_of(stamp, "id") == integer_of(recorded, "id") &&
			integer_of(stamp, "serial") >= serial + (newest != NULL)) {
			serial = integer_of(stamp, "serial");
			newest = stamp_of(data, node) != NULL ? node : NULL;
		}
	}
	return newest;
}

static bool lacks_stamp(const json_t *copy)
{
	return json_object_get(copy, "stamp") == NULL &&
	       (blx__field_is(copy, "content", "files") ||
		       blx__field_is(copy, "content", "empty") ||
		       blx__field_is(copy, "content", "missing"));
}

/* Returns a node that may have a copy, and has not shown it; NULL: there is none. */
static const char *find_unseen(const struct exam *exam, const struct waiting *data)
{
	const char *node;
	json_t *record;

	json_object_foreach(json_object_get(exam->survey, "nodes"), node, record)
	{
		const json_t *copy = json_object_get(data->copies, node);
		bool is_excused = json_is_true(json_object_get(record, "former_units_off")) ||
				  json_is_true(json_object_get(record, "evicted")) ||
				  json_is_true(json_object_get(record, "drivers_only"));

		if (json_is_object(copy) ? blx__field_is(copy, "content", "unmounted")
					 : !is_excused) {
			return node;
		}
	}
	return NULL;
}

/* Returns the first node whose copy has a stamp, or the first with other files; NULL: none. */
static const char *find_files(const struct waiting *data, bool is_stamped)
{
	const char *node;
	json_t *copy;

	json_object_foreach(data->copies, node, copy)
	{
		if (blx__field_is(copy, "content", "files") && lacks_stamp(copy) != is_stamped) {
			return node;
		}
	}
	return NULL;
}

/* ---- the advice ------------------------------------------------------------------- */

/* The remedy is the sentence and then "blixard svc VERB NAME OPTION VALUE". */
static void advise(struct exam *exam, const struct waiting *data, const char *sentence,
	const char *option, const char *value)
{
	char word[EXAM_WORD_SIZE];
	json_t *command = option == NULL ? json_sprintf("blixard svc data %s", data->word)
					 : json_sprintf("blixard svc %s %s %s %s",
						   strcmp(option, "--data") == 0 ? "set" : "data",
						   data->word, option, blx__exam_word(value, word));

	blx__exam_set_remedy(
		exam, command != NULL ? json_sprintf("%s %s", sentence, json_string_value(command))
				      : NULL);
	blx__exam_await(exam, "data", data->name, command);
}

#define COMPARE "Compare the copies, and then add --accept NODE:"

static void advise_on_kept(struct exam *exam, const struct waiting *data, const char *unseen)
{
	const json_t *recovery = json_object_get(exam->survey, "recovery");
	bool is_of_source =
		blx__field_is(data->kept, "cluster", blx__field_string(recovery, "from_cluster"));
	const json_t *stamp = stamp_of(data, data->kept_node);

	blx__exam_add(exam, CRITICAL, RECOVERY, "the service %s has run on %s with data in %s %s",
		data->name, data->kept_node, blx__field_string(data->kept, "path"),
		is_of_source ? "that the backup does not know"
			     : "in a cluster that may be unrelated");
	if (data->path[0] == '\0') {
		advise(exam, data, "Apply a site file that declares its data, or run:", "--data",
			is_of_source ? blx__field_string(data->kept, "path") : "PATH");
	} else if (is_of_source && unseen == NULL && stamp != NULL &&
		   integer_of(stamp, "id") == integer_of(data->kept, "id")) {
		advise(exam, data, "That is the newest copy. To go on with it:", "--accept",
			data->kept_node);
	} else {
		advise(exam, data, COMPARE, NULL, NULL);
	}
}

static void advise_on_loss(struct exam *exam, const struct waiting *data)
{
	const char *stamped = find_files(data, true);
	const char *unstamped = find_files(data, false);

	if (stamped != NULL) {
		blx__exam_add(exam, CRITICAL, RECOVERY,
			"no host has the data of %s as the backup knows it; the copy on %s may be "
			"older",
			data->name, stamped);
		advise(exam, data, COMPARE, NULL, NULL);
		return;
	}
	blx__exam_add(exam, CRITICAL, RECOVERY, "no host has stamped data of %s in %s%s%s%s",
		data->name, data->path, unstamped != NULL ? "; files without a stamp, as on " : "",
		unstamped != NULL ? unstamped : "",
		unstamped != NULL ? ", may be a package's empty database" : "");
	advise(exam, data,
		"Put the data back from your dump, on the host that is to run the service. Only "
		"when it is there, name that host:",
		"--accept", "NODE");
}

static void advise_on_node(struct exam *exam, const struct waiting *data, const char *unseen)
{
	const char *named =
		json_string_value(json_array_get(json_object_get(data->record, "data_nodes"), 0));
	const json_t *recorded = json_object_get(data->record, "data_stamp");
	bool is_stamped = integer_of(recorded, "id") != 0 &&
			  strncmp(blx__field_string(recorded, "identity"), BLX_DATA_STAMP_EMPTY,
				  strlen(BLX_DATA_STAMP_EMPTY)) != 0;
	const char *newest = find_newest(data);

	if (named != NULL && !lacks_stamp(json_object_get(data->copies, named))) {
		return; /* its host checks the copy that an operator has named */
	}
	if (unseen != NULL) {
		blx__exam_add(exam, CRITICAL, RECOVERY,
			"the data of %s may be on %s, which has not shown its directory",
			data->name, unseen);
		if (is_stamped && named == NULL) {
			advise(exam, data,
				"Wait for that host, or name the node that ran the service last, "
				"which then checks its stamp:",
				"--current", "NODE");
		} else {
			advise(exam, data,
				"Wait for that host. This shows what the others have:", NULL, NULL);
		}
	} else if (newest != NULL) {
		blx__exam_add(exam, CRITICAL, RECOVERY,
			"%s has the newest copy of the data of %s, with the stamp %lld", newest,
			data->name, (long long)integer_of(stamp_of(data, newest), "serial"));
		/* Local data has one node, so only an acceptance replaces a wrong one. */
		advise(exam, data, "To go on with it:", named != NULL ? "--accept" : "--current",
			newest);
	} else {
		advise_on_loss(exam, data);
	}
}

static void check_data(struct exam *exam, const char *name, const json_t *found)
{
	struct waiting data = {.name = name,
		.record = json_object_get(found, "record"),
		.copies = json_object_get(found, "copies")};
	char word[EXAM_WORD_SIZE];

	(void)snprintf(data.word, sizeof data.word, "%s", blx__exam_word(name, word));
	data.path = blx__field_string(json_object_get(data.record, "data"), "path");
	if (!has_started_here(exam->survey, data.record)) {
		find_kept(exam->survey, &data);
	}
	if (data.kept != NULL) {
		advise_on_kept(exam, &data, find_unseen(exam, &data));
	} else if (needs_node(data.record)) {
		advise_on_node(exam, &data, find_unseen(exam, &data));
	} else {
		blx__exam_add(exam, CRITICAL, RECOVERY, "the service %s does not run: %s", name,
			blx__field_string(data.record, "detail"));
		advise(exam, &data, COMPARE, NULL, NULL);
	}
}

void blx__findings_check_recovered_data(struct exam *exam)
{
	const char *name;
	json_t *found;

	json_object_foreach(
		json_object_get(json_object_get(exam->survey, "recovery"), "data"), name, found)
	{
		check_data(exam, name, found);
	}
}
