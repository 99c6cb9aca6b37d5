/* SPDX-License-Identifier: Apache-2.0 */
/* Reads and writes the records of programs. */
#include "client/kit/record_store.h"

#include "client/handle/client.h"
#include "client/kit/change.h"
#include "client/kit/load.h"
#include "core/os/cancel.h"
#include "store/record/table/public.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "store/kv/json.h"
#include "store/record/table/fields.h"

#include <string.h>

/* Maximum number of attempts if others change fields of the record that are not compared. */
#define CAS_TRIES_MAX 64

/* ---- reading ---------------------------------------------------------------------------- */

/* Updates last_heartbeat if the connected member knows a later time than the record. If the
 * node has no member, or the question fails, the record's time stays. */
static void fill_heard(
	blx_client *client, const char *name, uint32_t timeout_ms, struct blx__host *host)
{
	char *text = NULL;
	json_t *root = NULL;
	json_t *member;
	size_t i;

	if (blx__cancel_keep(blx_status(client, timeout_ms, &text, NULL)) == 0) {
		root = blx__json_loads(text, 0);
		blx_free(text);
	}
	json_array_foreach(json_object_get(root, "members"), i, member)
	{
		const char *is = json_string_value(json_object_get(member, "name"));
		int64_t at_s = json_integer_value(json_object_get(member, "last_heartbeat"));

		if (is != NULL && strcmp(is, name) == 0 && at_s > host->last_heartbeat) {
			host->last_heartbeat = at_s;
		}
	}
	json_decref(root);
}

/* heard: also ask for a node's last heartbeat. */
static int get(blx_client *client, int kind, const char *name, const blx_read_opts *opts,
	bool heard, blx_record **ret_record, blx_error *error)
{
	const struct blx__record *table = blx__record_of(kind);
	BLX__CLEANUP_FREE void *record = blx__calloc(1, table->size);
	uint64_t revision = 0;
	int rv;

	if (record == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "%s: out of memory", table->what);
	}
	rv = blx__record_load(client, kind, name, opts, record, &revision, error);
	if (rv != 0) {
		return rv;
	}
	if (heard) {
		fill_heard(client, name, opts != NULL ? opts->timeout_ms : 0, record);
	}
	rv = blx__record_wrap(kind, record, revision, ret_record, error);
	blx__record_clear(kind, record);
	return rv;
}

int blx_record_get(blx_client *client, int kind, const char *name, const blx_read_opts *opts,
	blx_record **ret_record, blx_error *error)
{
	BLX__ENTER(error);

	if (client == NULL || blx__record_of(kind) == NULL || ret_record == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"record: client and ret_record must not be NULL, and kind %d must be one "
			"of enum blx_record_kind",
			kind);
	}
	return get(client, kind, name, opts, kind == BLX_RECORD_HOST, ret_record, error);
}

/* ---- writing ---------------------------------------------------------------------------- */

/* A record on its way to the store. */
struct write {
	blx_client *client;
	const char *name;
	blx_record *record;
	blx_write_opts opts;
	char path[BLX__PATH_TEXT_SIZE];
	char *text; /* owned */
};

int blx__record_to_stored(const blx_record *record, char **ret_text, blx_error *error)
{
	const struct blx__record *table = blx__record_of(record->kind);
	BLX__CLEANUP_FREE void *from = blx__calloc(1, table->size);
	int rv;

	if (from == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "%s: out of memory", table->what);
	}
	rv = blx__record_unwrap(record, record->kind, from, error);
	if (rv == 0) {
		rv = blx__record_dump(record->kind, from, ret_text, error);
		blx__record_clear(record->kind, from);
	}
	return rv;
}

static int write_init(struct write *write, const blx_write_opts *opts, blx_error *error)
{
	int rv;

	if (write->client == NULL || write->record == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "record: client and record must not be NULL");
	}
	if (BLX__OPTS(&write->opts, opts, BLX_WRITE_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	rv = blx__record_path(write->record->kind, write->name, write->path, error);
	return rv == 0 ? blx__record_to_stored(write->record, &write->text, error) : rv;
}

int blx_record_put(blx_client *client, const char *name, blx_record *record,
	const blx_write_opts *opts, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct write write = {.client = client, .name = name, .record = record};
	int rv = write_init(&write, opts, error);

	if (rv == 0) {
		rv = blx_put(client, write.path, write.text, strlen(write.text), &write.opts,
			&record->revision, error);
	}
	blx__free(write.text);
	return rv;
}

/* ---- comparing before writing ------------------------------------------------------------- */

static int no_memory(const struct write *write, blx_error *error)
{
	return blx__error_set(error, BLX_ENOMEM, "%s: out of memory", write->path);
}

static int put_at(const struct write *write, uint64_t revision, blx_error *error)
{
	return blx_cas_revision(write->client, write->path, revision, write->text,
		strlen(write->text), &write->opts, &write->record->revision, error);
}

/* Returns the name of a field of expect that the record has with another value; NULL: none. */
static const char *difference(const json_t *there, const json_t *expect, json_t *fields)
{
	const char *field;
	json_t *value;

	json_object_foreach(fields, field, value)
	{
		const json_t *found = json_object_get(there, field); /* NULL: the default */
		const json_t *wanted = json_object_get(expect, field);

		if (found != wanted && !json_equal(found, wanted)) {
			return field;
		}
	}
	return NULL;
}

/* Makes one attempt. BLX_ECONFLICT with *ret_again: the record was changed meanwhile, perhaps
 * only in fields that are not compared. */
static int cas_once(const struct write *write, const json_t *expect, json_t *fields,
	bool *ret_again, blx_error *error)
{
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	blx_record *there;
	json_t *found;
	const char *field;
	uint64_t revision;
	int rv;

	*ret_again = false;
	opts.timeout_ms = write->opts.timeout_ms;
	opts.consistency = BLX_READ_LINEARIZABLE;
	rv = get(write->client, write->record->kind, write->name, &opts, false, &there, error);
	if (rv != 0) {
		return rv;
	}
	revision = there->revision;
	found = blx__packed_write(there->packed);
	blx_record_free(there);
	if (found == NULL) {
		return no_memory(write, error);
	}
	field = difference(found, expect, fields);
	json_decref(found);
	if (field != NULL) {
		(void)blx__error_set(error, BLX_ECONFLICT,
			"%s: \"%s\" has another value in revision %llu", write->path, field,
			(unsigned long long)revision);
		if (error != NULL) {
			error->revision = revision;
		}
		return BLX_ECONFLICT;
	}
	rv = put_at(write, revision, error);
	*ret_again = rv == BLX_ECONFLICT;
	return rv;
}

static int cas_fields(
	struct write *write, const blx_record *expect, json_t *fields, blx_error *error)
{
	uint64_t until_ns = blx__until_ns(write->opts.timeout_ms);
	json_t *wanted = blx__packed_write(expect->packed);
	bool again = wanted != NULL;
	int rv = again ? 0 : no_memory(write, error);
	int tries;

	for (tries = 0; again && tries < CAS_TRIES_MAX; tries++) {
		write->opts.timeout_ms = blx__left_ms(until_ns);
		rv = cas_once(write, wanted, fields, &again, error);
		again = again && blx__client_now_ns() < until_ns;
	}
	json_decref(wanted);
	return rv;
}

/* Parses the fields to compare, and a record that has them in their usual form. */
static int parse_expect(
	int kind, const char *json, json_t **ret_fields, blx_record **ret_expect, blx_error *error)
{
	json_t *fields = blx__json_loads(json, JSON_REJECT_DUPLICATES);
	const struct blx__record *table = blx__record_of(kind);
	const char *field;
	json_t *value;
	int rv = 0;

	if (!json_is_object(fields)) {
		rv = blx__error_set(error, BLX_EINVAL,
			"%s: expect must be a JSON object, such as {\"node\": \"n1\"}",
			table->what);
	}
	json_object_foreach(fields, field, value)
	{
		if (rv == 0 && blx__field_find(table, field) == NULL) {
			rv = blx__error_set(error, BLX_EINVAL, "%s: there is no field \"%.80s\"",
				table->what, field);
		}
	}
	if (rv == 0) {
		rv = blx_record_create(kind, json, strlen(json), ret_expect, error);
	}
	if (rv != 0) {
		json_decref(fields);
		return rv;
	}
	*ret_fields = fields;
	return 0;
}

int blx_record_cas(blx_client *client, const char *name, const char *expect_json,
	blx_record *record, const blx_write_opts *opts, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct write write = {.client = client, .name = name, .record = record};
	blx_record *expect = NULL;
	json_t *fields = NULL;
	int rv = write_init(&write, opts, error);

	if (rv == 0 && write.opts.ret_current != NULL) {
		rv = blx__error_set(error, BLX_EINVAL,
			"%s: ret_current must be NULL: read the record instead", write.path);
	}
	if (rv == 0 && expect_json == NULL) {
		rv = put_at(&write, record->revision, error);
	} else if (rv == 0) {
		rv = parse_expect(record->kind, expect_json, &fields, &expect, error);
		rv = rv == 0 ? cas_fields(&write, expect, fields, error) : rv;
	}
	blx_record_free(expect);
	json_decref(fields);
	blx__free(write.text);
	return rv;
}
