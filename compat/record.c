/* SPDX-License-Identifier: Apache-2.0 */
#include "record.h"

#include "fields.h"

#include <stdio.h>
#include <string.h>

/*
 * Release 2efc159 reserves on a node that a program has written. Today's library does so only if
 * the record has a lease, which must be at least the setting host.lease. Such a node is stored with
 * this lease, which no member can have, and is read with 0 again.
 */
#define STAND_IN_LEASE_MS 60001

static bool is_node_without_member(const blx_record *record, int64_t lease_ms)
{
	return blx_record_kind_of(record) == BLX_RECORD_HOST &&
	       blx_record_integer(record, "member") == 0 &&
	       blx_record_integer(record, "lease") == lease_ms;
}

static const struct blx__compat_kind *kind_of(int kind)
{
	return kind >= 0 && kind < BLX_COMPAT_RECORD_KINDS ? &blx__compat_kinds[kind] : NULL;
}

static int check_struct(int kind, const void *record, blx_error *error)
{
	if (kind_of(kind) == NULL || record == NULL) {
		(void)blx__compat_fail(error, BLX_EINVAL,
			"record: kind %d must be one of enum blx_record_kind, and the struct must "
			"not be NULL",
			kind);
		return BLX_EINVAL;
	}
	return 0;
}

static char *extra_of(int kind, const void *record)
{
	return *(char *const *)((const char *)record + blx__compat_kinds[kind].extra_at);
}

void blx_record_init(int kind, void *record)
{
	if (check_struct(kind, record, NULL) == 0) {
		memset(record, 0, blx__compat_kinds[kind].size);
	}
}

void blx_record_clear(int kind, void *record)
{
	if (check_struct(kind, record, NULL) == 0) {
		blx_free(extra_of(kind, record));
		blx_record_init(kind, record);
	}
}

int blx_compat_record_kind_of(const char *path, const char **ret_name)
{
	return kind_of(blx_record_kind_at(path, NULL)) != NULL ? blx_record_kind_at(path, ret_name)
							       : -1;
}

/* ---- enums ---------------------------------------------------------------------------- */

static const struct blx__compat_field *find_enum(int kind, const char *name)
{
	const struct blx__compat_field *field = NULL;

	if (kind_of(kind) != NULL && name != NULL) {
		field = blx__compat_field_find(blx__compat_kinds[kind].fields, name, strlen(name));
	}
	return field != NULL && field->type == BLX__COMPAT_ENUM ? field : NULL;
}

const char *blx_compat_record_text(int kind, const char *field, int value)
{
	const struct blx__compat_field *found = find_enum(kind, field);

	return found != NULL ? blx__compat_enum_name(found, value) : NULL;
}

int blx_record_value(int kind, const char *field, const char *text)
{
	const struct blx__compat_field *found = find_enum(kind, field);

	return found != NULL ? blx__compat_enum_value(found, text) : -1;
}

/* ---- from structs --------------------------------------------------------------------- */

static int add_extra(const char *extra, json_t *object, blx_error *error)
{
	json_t *rest = json_loads(extra, 0, NULL);
	int rv = json_object_update_missing(object, rest);

	json_decref(rest);
	return rv == 0 ? 0
		       : blx__compat_fail(error, BLX_EINVAL,
				 "encode a record: \"extra\" must be a JSON object");
}

/* Returns the struct as text and as a record, which checks its values. */
static int encode(
	int kind, const void *from, char **ret_text, blx_record **ret_record, blx_error *error)
{
	json_t *object = NULL;
	char *text = NULL;
	int rv = check_struct(kind, from, error);

	if (rv == 0) {
		rv = blx__compat_struct_encode(
			blx__compat_kinds[kind].fields, from, &object, error);
	}
	if (rv == 0 && extra_of(kind, from) != NULL) {
		rv = add_extra(extra_of(kind, from), object, error);
	}
	if (rv == 0) {
		rv = blx__compat_json_text(object, &text, error);
	}
	if (rv == 0) {
		rv = blx_record_create(kind, text, strlen(text), ret_record, error);
	}
	json_decref(object);
	if (rv == 0 && ret_text != NULL) {
		*ret_text = text;
	} else {
		blx_free(text);
	}
	return rv;
}

int blx__compat_to_record(int kind, const void *from, blx_record **ret_record, blx_error *error)
{
	return encode(kind, from, NULL, ret_record, error);
}

int blx_record_encode(int kind, const void *record, char **ret_text, blx_error *error)
{
	blx_record *checked = NULL;
	int rv;

	if (ret_text == NULL) {
		return blx__compat_fail(error, BLX_EINVAL, "record: ret_text must not be NULL");
	}
	rv = encode(kind, record, ret_text, &checked, error);
	blx_record_free(checked);
	return rv;
}

/* ---- to structs ----------------------------------------------------------------------- */

static int load_object(const blx_record *record, json_t **ret_object, blx_error *error)
{
	char *text = NULL;
	int rv = blx_record_json(record, NULL, &text, error);

	if (rv != 0) {
		return rv;
	}
	*ret_object = json_loads(text, 0, NULL);
	blx_free(text);
	return *ret_object != NULL ? 0 : blx__compat_no_memory(error, "decode a record");
}

/* The JSON of a record has all of today's fields. Only those that were set belong in "extra". */
static int drop_defaults(int kind, json_t *rest, blx_error *error)
{
	blx_record *blank = NULL;
	json_t *defaults = NULL;
	const char *name;
	json_t *value;
	int rv = blx_record_create(kind, NULL, 0, &blank, error);

	if (rv == 0) {
		rv = load_object(blank, &defaults, error);
	}
	json_object_foreach(defaults, name, value)
	{
		if (json_equal(value, json_object_get(rest, name))) {
			(void)json_object_del(rest, name);
		}
	}
	json_decref(defaults);
	blx_record_free(blank);
	return rv;
}

int blx__compat_from_record(const blx_record *record, void *to, blx_error *error)
{
	int kind = blx_record_kind_of(record);
	const struct blx__compat_kind *table = &blx__compat_kinds[kind];
	json_t *object = NULL;
	int rv = load_object(record, &object, error);

	blx_record_init(kind, to);
	if (rv == 0) {
		rv = blx__compat_struct_decode(table->fields, record, object, to, error);
	}
	if (rv == 0) {
		rv = drop_defaults(kind, object, error);
	}
	if (rv == 0 && json_object_size(object) > 0) {
		rv = blx__compat_json_text(object, (char **)((char *)to + table->extra_at), error);
	}
	if (rv != 0) {
		blx_record_init(kind, to);
	} else if (is_node_without_member(record, STAND_IN_LEASE_MS)) {
		((blx_node_info *)to)->lease = 0;
	}
	json_decref(object);
	return rv;
}

int blx_record_decode(int kind, const void *text, size_t len, void *record, blx_error *error)
{
	blx_record *checked = NULL;
	int rv = check_struct(kind, record, error);

	blx_record_init(kind, record);
	if (rv == 0) {
		/* Today NULL stands for the defaults. An empty value is no record. */
		rv = blx_record_create(
			kind, text == NULL && len == 0 ? "" : text, len, &checked, error);
	}
	if (rv == 0) {
		rv = blx__compat_from_record(checked, record, error);
	}
	blx_record_free(checked);
	return rv;
}

/* ---- in the store --------------------------------------------------------------------- */

/* Returns the record as it is stored. blx_record_get() would update last_heartbeat, which could
 * then never be compared by blx_record_cas(). */
int blx_compat_record_get(blx_client *client, int kind, const char *name, int consistent,
	uint32_t timeout_ms, void *record, uint64_t *ret_revision, blx_error *error)
{
	blx_read_opts read = blx__compat_read_opts(consistent, timeout_ms);
	char path[BLX_PATH_LEN_MAX + 1];
	blx_value *value = NULL;
	int rv = check_struct(kind, record, error);

	if (rv != 0) {
		return rv;
	}
	blx_record_init(kind, record);
	if (name == NULL || name[0] == '\0' || strchr(name, '/') != NULL ||
		(size_t)snprintf(path, sizeof path, "%s/%s", blx__compat_kinds[kind].dir, name) >=
			sizeof path) {
		return blx__compat_fail(error, BLX_EINVAL,
			"read a record: its name \"%.80s\" must be one component of a path",
			name != NULL ? name : "");
	}
	rv = blx_get(client, path, &read, &value, NULL, error);
	if (rv == 0) {
		rv = blx_record_decode(
			kind, blx_value_data(value), blx_value_len(value), record, error);
	}
	if (rv == 0 && ret_revision != NULL) {
		*ret_revision = blx_value_revision(value);
	}
	blx_value_free(value);
	return rv;
}

struct write {
	blx_client *client;
	const char *name;
	const char *expect; /* the JSON for blx_record_cas(); NULL: write in any case */
	uint32_t timeout_ms;
};

static int write_record(const struct write *write, blx_record *record, blx_error *error)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;

	opts.timeout_ms = write->timeout_ms;
	return write->expect != NULL
		       ? blx_record_cas(
				 write->client, write->name, write->expect, record, &opts, error)
		       : blx_record_put(write->client, write->name, record, &opts, error);
}

static int write_node(
	const struct write *write, blx_record *node, int64_t lease_ms, blx_error *error)
{
	int rv = blx_record_set_integer(node, "lease", lease_ms, error);

	return rv == 0 ? write_record(write, node, error) : blx__compat_not_applied(error, rv);
}

static int store(const struct write *write, int kind, const void *from, uint64_t *ret_revision,
	blx_error *error)
{
	blx_record *record = NULL;
	int rv = blx__compat_to_record(kind, from, &record, error);

	if (rv != 0) {
		return blx__compat_not_applied(error, rv);
	}
	if (is_node_without_member(record, 0)) {
		/* A client may set a lease only in a new record. */
		rv = write_node(write, record, STAND_IN_LEASE_MS, error);
		rv = rv == BLX_EPERM ? write_node(write, record, 0, error) : rv;
	} else {
		rv = write_record(write, record, error);
	}
	if (rv == 0 && ret_revision != NULL) {
		*ret_revision = blx_record_revision(record);
	}
	blx_record_free(record);
	return rv;
}

int blx_compat_record_put(blx_client *client, int kind, const char *name, const void *record,
	uint32_t timeout_ms, uint64_t *ret_revision, blx_error *error)
{
	struct write write = {.client = client, .name = name, .timeout_ms = timeout_ms};

	return store(&write, kind, record, ret_revision, error);
}

/* Returns the fields of the struct that a list such as "state,node" names, as JSON. */
static int select_fields(
	int kind, const void *from, const char *names, char **ret_text, blx_error *error)
{
	json_t *object = json_object();
	int rv = object != NULL ? 0 : blx__compat_no_memory(error, "compare a record");

	while (rv == 0 && *names != '\0') {
		size_t len = strcspn(names, ",");
		const struct blx__compat_field *field =
			blx__compat_field_find(blx__compat_kinds[kind].fields, names, len);

		rv = field != NULL ? blx__compat_field_encode(field, from, object, error)
				   : blx__compat_fail(error, BLX_EINVAL,
					     "compare a record: it has no field \"%.*s\"", (int)len,
					     names);
		names += len + (names[len] == ',');
	}
	if (rv == 0) {
		rv = blx__compat_json_text(object, ret_text, error);
	}
	json_decref(object);
	return rv;
}

int blx_compat_record_cas(blx_client *client, int kind, const char *name, const void *expect,
	const char *fields, const void *record, uint32_t timeout_ms, uint64_t *ret_revision,
	blx_error *error)
{
	struct write write = {.client = client, .name = name, .timeout_ms = timeout_ms};
	char *text = NULL;
	int rv = check_struct(kind, expect, error);

	if (rv == 0) {
		rv = fields != NULL ? select_fields(kind, expect, fields, &text, error)
				    : blx__compat_fail(error, BLX_EINVAL,
					      "compare a record: fields must not be NULL");
	}
	if (rv != 0) {
		return blx__compat_not_applied(error, rv);
	}
	write.expect = text;
	rv = store(&write, kind, record, ret_revision, error);
	blx_free(text);
	return rv;
}
