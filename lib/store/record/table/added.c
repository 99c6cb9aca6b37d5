/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/table/added.h"

#include "core/base/format.h"
#include "core/base/mem.h"
#include "store/kv/json.h"
#include "store/kv/path.h"
#include "store/record/cluster/settings.h"
#include "store/record/deployment/deployment.h"
#include "store/record/service/driver_name.h"
#include "store/record/service/ports.h"
#include "store/record/table/fields.h"
#include "store/record/input/inputs.h"
#include "store/record/job/args.h"
#include "store/record/table/label.h"
#include "store/record/table/structs.h"
#include "store/record/table/types_impl.h"
#include "store/record/table/words.h"

#include <string.h>

static bool has_auto_port(const json_t *json)
{
	struct blx__port ports[BLX__PORTS_MAX] = {0};
	size_t count = 0;

	(void)blx__ports_read(json, ports, &count);
	while (count > 0 && ports[count - 1].number != 0) {
		count--;
	}
	return count > 0;
}

/* Returns the field's value if it is one that the version lacks, else NULL. */
static const char *later_name(const struct blx__field *field, const json_t *root, uint32_t version)
{
	const char *text = json_string_value(json_object_get(root, field->name));
	size_t i;

	if (field->rule == &blx__rule_service_manager && version < BLX__FORMAT_WORKLOADS) {
		return text != NULL && blx__manager_driver(text) != NULL ? text : NULL;
	}
	if (field->type == BLX__FIELD_PORTS && version < BLX__FORMAT_AUTO_PORTS) {
		return has_auto_port(json_object_get(root, field->name)) ? "auto" : NULL;
	}
	if (field->type == BLX__FIELD_BOOL && field->first_added == 1 && field->since > version) {
		return json_is_true(json_object_get(root, field->name)) ? "true" : NULL;
	}
	if (field->names == blx__reason_names && version < BLX__FORMAT_DATA && text != NULL &&
		strcmp(text, blx__reason_names[BLX_REASON_NO_DATA]) == 0) {
		return text;
	}
	if (field->names == blx__reason_names && version < BLX__FORMAT_PROGRAMS && text != NULL &&
		strcmp(text, blx__reason_names[BLX_REASON_PROGRAM_PENDING]) == 0) {
		return text;
	}
	if (field->type != BLX__FIELD_ENUM || field->since <= version || text == NULL) {
		return NULL;
	}
	for (i = field->first_added; field->names[i] != NULL; i++) {
		if (strcmp(field->names[i], text) == 0) {
			return field->names[i];
		}
	}
	return NULL;
}

/* Like later_name(), and also for the items of a list of objects. */
static const char *later_name_within(
	const struct blx__field *field, const json_t *root, uint32_t version)
{
	const json_t *items = json_object_get(root, field->name);
	const char *name = later_name(field, root, version);

	for (size_t i = 0; field->of != NULL && i < json_array_size(items); i++) {
		for (size_t k = 0; name == NULL && k < field->of->count; k++) {
			name = later_name(&field->of->fields[k], json_array_get(items, i), version);
		}
	}
	return name;
}

/* Returns whether the record sets an added object or list, or an added field of a definition.
 * Members of that version would keep it, and ignore it. */
static bool has_later_object(const struct blx__record *record, const struct blx__field *field,
	const json_t *root, uint32_t version)
{
	const json_t *value = json_object_get(root, field->name);
	bool is_set = json_string_length(value) > 0 || json_integer_value(value) != 0 ||
		      json_is_true(value);
	bool runs_something = record == blx__record_of(BLX_RECORD_SERVICE) && !field->is_harmless &&
			      field->since >= BLX__FORMAT_PROGRAMS;

	return field->is_added && field->since > version &&
	       (json_object_size(value) > 0 ||
		       (record != blx__record_of(BLX_RECORD_HOST) && json_array_size(value) > 0) ||
		       ((field->is_defined || runs_something) && field->type != BLX__FIELD_ENUM &&
			       is_set)) &&
	       blx__field_check_added(record, field->name, value, NULL) == 0;
}

/* Returns the name of a field that the version lacks, within the object of an earlier field; NULL:
 * there is none. Members of that version would ignore the whole object, whatever the value. */
static const char *later_member(
	const struct blx__field *field, const json_t *root, uint32_t version)
{
	const json_t *object = json_object_get(root, field->name);

	for (size_t i = 0; field->type == BLX__FIELD_OBJECT && i < field->of->count; i++) {
		const struct blx__field *member = &field->of->fields[i];

		if (member->since > version && json_object_get(object, member->name) != NULL) {
			return member->name;
		}
	}
	return NULL;
}

static int check_members(const struct blx__txn_line *put, const struct blx__field *field,
	const json_t *root, uint32_t version, blx_error *error)
{
	const char *name = later_member(field, root, version);
	char path[BLX__PATH_TEXT_SIZE];

	return name == NULL
		       ? 0
		       : blx__error_set(error, BLX_EVERSION,
				 "%.80s: some members are too old for \"%s\" in \"%s\"; upgrade "
				 "all members",
				 blx__key_label(put->key, put->key_len, path), name, field->name);
}

/* owner: the object that may have a command. An earlier member would fail to read a service with a
 * long one, and would ignore a check with it. */
static int check_command(const struct blx__txn_line *put, const json_t *owner, size_t words_max,
	uint32_t version, blx_error *error)
{
	char path[BLX__PATH_TEXT_SIZE];

	if (version >= BLX__FORMAT_LONG_COMMANDS ||
		!blx__words_are_long(json_object_get(owner, "command"), words_max)) {
		return 0;
	}
	return blx__error_set(error, BLX_EVERSION,
		"%.80s: some members are too old for a command of more than %zu words, or with a "
		"word of more than %d bytes; upgrade all members",
		blx__key_label(put->key, put->key_len, path), words_max, BLX__SHORT_WORD_LEN_MAX);
}

static int refuse_for_job(const struct blx__txn_line *put, const char *what, blx_error *error)
{
	char path[BLX__PATH_TEXT_SIZE];

	return blx__error_set(error, BLX_EVERSION,
		"%.80s: some members are too old for a job with %s; upgrade all members",
		blx__key_label(put->key, put->key_len, path), what);
}

/* An earlier host would pass the word itself to the program. */
static bool takes_args(const json_t *service)
{
	const json_t *command = json_object_get(service, "command");

	for (size_t i = 1; i < json_array_size(command); i++) {
		const char *word = json_string_value(json_array_get(command, i));

		if (word != NULL && strcmp(word, BLX__ARGS_WORD) == 0) {
			return json_object_get(service, "job_state") != NULL;
		}
	}
	return false;
}

/* An earlier member ignores "retries", and cannot read a run with a field that it lacks, or more
 * runs than it has room for. */
static int check_job(const struct blx__txn_line *put, uint32_t version, blx_error *error)
{
	bool nomem = false;
	json_t *root = blx__json_parse(put->value, put->value_len, 0, &nomem);
	const json_t *runs = json_object_get(root, "runs");
	bool is_too_new = json_integer_value(json_object_get(root, "retries")) != 0 ||
			  json_array_size(runs) > BLX__JOB_HISTORY_MAX + 2;

	for (size_t i = 0; i < json_array_size(runs); i++) {
		for (size_t k = 0; k < blx__run_record.count; k++) {
			const struct blx__field *field = &blx__run_record.fields[k];

			is_too_new |= field->since > version &&
				      json_object_get(json_array_get(runs, i), field->name) != NULL;
		}
	}
	json_decref(root);
	if (nomem) {
		return blx__error_set(error, BLX_ENOMEM, "a job: out of memory");
	}
	return is_too_new ? refuse_for_job(put, "retries or arguments", error) : 0;
}

static int check_commands(const struct blx__txn_line *put, int kind, const json_t *root,
	uint32_t version, blx_error *error)
{
	if (kind == BLX_RECORD_SERVICE && version < BLX__FORMAT_RUN_ARGS && takes_args(root)) {
		return refuse_for_job(put, "arguments", error);
	}
	if (kind == BLX_RECORD_SERVICE &&
		check_command(put, root, BLX__SHORT_WORDS_MAX, version, error) != 0) {
		return BLX_EVERSION;
	}
	return kind == BLX_RECORD_SERVICE || kind == BLX_RECORD_VM
		       ? check_command(put, json_object_get(root, "check"),
				 BLX__SHORT_CHECK_WORDS_MAX, version, error)
		       : 0;
}

/* root: a record of that kind, or the template of one. */
static int check_fields(const struct blx__txn_line *put, int kind, const json_t *root,
	uint32_t version, blx_error *error)
{
	const struct blx__record *record = blx__record_of(kind);
	char path[BLX__PATH_TEXT_SIZE];
	int rv = check_commands(put, kind, root, version, error);

	for (size_t i = 0; rv == 0 && i < record->count; i++) {
		const char *name = later_name_within(&record->fields[i], root, version);

		if (name != NULL) {
			(void)blx__key_label(put->key, put->key_len, path);
			rv = blx__error_set(error, BLX_EVERSION,
				"%.80s: some members are too old for the value \"%s\" of \"%s\"; "
				"upgrade all members",
				path, name, record->fields[i].name);
		} else if (has_later_object(record, &record->fields[i], root, version)) {
			(void)blx__key_label(put->key, put->key_len, path);
			rv = blx__error_set(error, BLX_EVERSION,
				"%.80s: some members are too old for \"%s\"; upgrade all members",
				path, record->fields[i].name);
		} else {
			rv = check_members(put, &record->fields[i], root, version, error);
		}
	}
	return rv;
}

static int check_templates(const struct blx__txn_line *put, uint32_t version, blx_error *error)
{
	bool nomem = false;
	json_t *root = blx__json_parse(put->value, put->value_len, 0, &nomem);
	const json_t *versions = json_object_get(root, "versions");
	int rv = 0;

	for (size_t i = 0; rv == 0 && i < json_array_size(versions); i++) {
		const json_t *template = json_object_get(json_array_get(versions, i), "template");

		rv = check_fields(put, blx__template_kind(template), template, version, error);
		if (rv == 0 && version < BLX__FORMAT_VIPS &&
			json_string_length(json_object_get(template, "address")) > 0) {
			rv = blx__error_set(error, BLX_EVERSION,
				"some members are too old for a deployment with an address; "
				"upgrade all members");
		}
	}
	json_decref(root);
	return nomem ? blx__error_set(error, BLX_ENOMEM, "a deployment: out of memory") : rv;
}

int blx__added_check_put(const struct blx__txn_line *put, uint32_t version, blx_error *error)
{
	const uint8_t *own;
	size_t own_len;
	int kind = blx__record_kind_of_key(put->key, put->key_len, &own, &own_len);
	bool nomem = false;
	json_t *root;
	int rv;

	if (version < BLX__FORMAT_FAILOVER_TIME &&
		(put->kind == BLX__TXN_PUT || put->kind == BLX__TXN_PUT_WHILE) &&
		blx__setting_of_key(put->key, put->key_len) == BLX__SETTING_FAILOVER_TIME) {
		return blx__error_set(error, BLX_EVERSION,
			"some members are too old for failover.time; upgrade all members");
	}
	/* Earlier members also ask for another right there, so a removal is refused too. */
	if (version < BLX__FORMAT_DEPLOYMENTS && put->kind >= BLX__TXN_PUT &&
		put->kind != BLX__TXN_GET && blx__deployment_key_is(put->key, put->key_len)) {
		return blx__error_set(error, BLX_EVERSION,
			"some members are too old for deployments; upgrade all members");
	}
	if (version < BLX__FORMAT_INPUTS && put->kind >= BLX__TXN_PUT &&
		put->kind != BLX__TXN_GET && blx__source_key_is(put->key, put->key_len)) {
		return blx__error_set(error, BLX_EVERSION,
			"some members are too old for secrets and files; upgrade all members");
	}
	if (version < BLX__FORMAT_JOBS && put->kind >= BLX__TXN_PUT && put->kind != BLX__TXN_GET &&
		blx__job_key_is(put->key, put->key_len)) {
		return blx__error_set(error, BLX_EVERSION,
			"some members are too old for jobs; upgrade all members");
	}
	if (version < BLX__FORMAT_RUN_ARGS && put->kind == BLX__TXN_PUT &&
		blx__job_key_is(put->key, put->key_len)) {
		return check_job(put, version, error);
	}
	if (version < BLX__FORMAT && put->kind == BLX__TXN_PUT &&
		blx__deployment_key_is(put->key, put->key_len)) {
		return check_templates(put, version, error);
	}
	if (kind < 0 || (put->kind != BLX__TXN_PUT && put->kind != BLX__TXN_PUT_WHILE)) {
		return 0;
	}
	root = blx__json_parse(put->value, put->value_len, 0, &nomem);
	rv = check_fields(put, kind, root, version, error);
	json_decref(root);
	return nomem ? blx__error_set(error, BLX_ENOMEM, "a record: out of memory") : rv;
}

static bool is_later(const struct blx__field *field, uint32_t version)
{
	return field->is_added && field->since > version;
}

/* Returns 0, or -1 if out of memory. */
static int copy_added(
	const struct blx__record *record, uint32_t version, const json_t *from, json_t *to)
{
	size_t i;
	int rv = 0;

	for (i = 0; rv == 0 && i < record->count; i++) {
		const struct blx__field *field = &record->fields[i];
		json_t *value = json_object_get(from, field->name);
		bool is_own = is_later(field, version) ||
			      (field->type == BLX__FIELD_PORTS &&
				      later_name(field, from, version) != NULL);

		rv = value != NULL && is_own ? json_object_set(to, field->name, value) : 0;
	}
	return rv;
}

int blx__added_keep(const struct blx__record *record, const struct blx__item *item,
	uint32_t version, void *decoded)
{
	char **extra = (char **)((char *)decoded + record->extra_at);
	json_t *root = blx__json_loadb(blx__item_value(item), item->value_len, 0);
	json_t *unknown = *extra != NULL ? blx__json_loads(*extra, 0) : json_object();
	char *text = NULL;

	if (root != NULL && unknown != NULL && copy_added(record, version, root, unknown) == 0) {
		text = blx__json_text(unknown, JSON_COMPACT | JSON_SORT_KEYS);
	}
	json_decref(root);
	json_decref(unknown);
	if (text == NULL) {
		return BLX_ENOMEM;
	}
	blx__free(*extra);
	*extra = text;
	for (size_t i = 0; i < record->count; i++) { /* encoding would drop the defaults in it */
		if (record->fields[i].type == BLX__FIELD_OBJECT &&
			is_later(&record->fields[i], version)) {
			memset((char *)decoded + record->fields[i].at, 0, record->fields[i].size);
		}
	}
	return 0;
}
