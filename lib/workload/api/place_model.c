/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the placement model from the store, and updates it. */
#include <blixard/placement.h>

#include "client/api/read.h"
#include "client/kit/change.h"
#include "core/base/opts.h"
#include "core/base/texts.h"
#include "core/os/cancel.h"
#include "placement/model.h"
#include "store/kv/path.h"
#include "store/machine/access/rights.h"
#include "store/record/cluster/settings.h"
#include "store/watch/stream_wire.h"

#include <blixard/shard.h>
#include <blixard/sql.h>

/* ---- all records ---------------------------------------------------------------- */

/* Reads all records at one revision. Nodes come last, so that the parts of each node are allocated
 * together. */
static const char records_sql[] =
	"SELECT path, value, revision FROM kv WHERE path GLOB '/:capacity/*' UNION ALL "
	"SELECT path, value, revision FROM kv WHERE path GLOB '/:reservations/*' UNION ALL "
	"SELECT path, value, revision FROM kv WHERE path GLOB '/:services/*' UNION ALL "
	"SELECT path, value, revision FROM kv WHERE path GLOB '/:units/*' UNION ALL "
	"SELECT path, value, revision FROM kv WHERE path GLOB '/:uses/*' UNION ALL "
	"SELECT path, value, revision FROM kv WHERE path GLOB '/:vms/*' UNION ALL "
	"SELECT path, value, revision FROM kv WHERE path GLOB '/:nodes/*'";

static int take_row(blx_place_model *model, const blx_sql *sql)
{
	uint8_t key[BLX__KEY_LEN_MAX];
	size_t key_len;
	size_t path_len;
	size_t value_len;
	const char *path = blx_sql_bytes(sql, 0, &path_len);
	const void *value = blx_sql_bytes(sql, 1, &value_len);
	bool dir;

	if (path == NULL || blx__path_parse(path, path_len, key, &key_len, &dir, NULL) != 0) {
		return 0;
	}
	return blx__model_take(model, key, key_len, value != NULL ? value : "", value_len,
		(uint64_t)blx_sql_integer(sql, 2));
}

static int read_all(
	blx_client *client, const blx_read_opts *opts, blx_place_model *model, blx_error *error)
{
	blx_sql_opts sql_opts = BLX_SQL_OPTS_INIT;
	blx_sql *sql;
	int rv;

	blx__model_clear(model);
	BLX__READ_OPTS_COPY(&sql_opts, opts);
	rv = blx_sql_query(client, records_sql, &sql_opts, &sql, error);
	if (rv != 0) {
		(void)blx__error_prefix(error, BLX__TEXT_PLACEMENT_UNREADABLE);
		return rv;
	}
	while (rv == 0 && blx_sql_next(sql) == 1) {
		rv = take_row(model, sql);
	}
	if (rv == 0) {
		blx__model_end(model, blx_sql_revision(sql));
		model->reader.client = client;
		model->reader.is_of_system = false;
	} else {
		blx__model_clear(model);
	}
	blx_sql_free(sql);
	return rv == 0 ? 0 : blx__error_set(error, rv, "place: %s", blx_strerror(rv));
}

int blx_place_model_read(blx_client *client, const blx_read_opts *user_opts,
	blx_place_model **ret_model, blx_error *error)
{
	BLX__ENTER(error);

	blx_place_model *model;
	blx_read_opts opts;
	int rv;

	if (client == NULL || ret_model == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "place: client and ret_model must not be NULL");
	}
	if (BLX__OPTS(&opts, user_opts, BLX_READ_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	if (blx_place_model_create(&model) != 0) {
		return blx__error_set(error, BLX_ENOMEM, "place: out of memory");
	}
	rv = read_all(client, &opts, model, error);
	if (rv != 0) {
		blx_place_model_free(model);
		return rv;
	}
	*ret_model = model;
	return 0;
}

/* ---- changes -------------------------------------------------------------------- */

/*
 * The changes come from the member's history, by requests of a watch that do not wait. Access rules
 * can hide changes from a watch, and a model that lacks a reservation would overbook its node. So a
 * client in another process asks for an audit: the member refuses it, or hides nothing.
 *
 * In this part, BLX_ECOMPACTED means that all records must be read.
 */

/* The model may have been read with fewer rights than the client has after this change. */
static bool changes_rights(const struct blx__watch_event *event)
{
	return (event->key_len > sizeof BLX__ACL_DIR &&
		       memcmp(event->key, BLX__ACL_DIR, sizeof BLX__ACL_DIR) == 0) ||
	       blx__setting_of_key(event->key, event->key_len) == BLX__SETTING_ACL_ENABLED;
}

static int take_event(blx_place_model *model, struct blx__reader *reader)
{
	struct blx__watch_event event;

	if (blx__watch_event_get(reader, &event) != 0) {
		return BLX_EPROTO;
	}
	if (event.denial != 0) {
		model->reader.denial = event.denial + 1;
		return 0;
	}
	if (changes_rights(&event) || blx__model_is_outrun(model)) {
		return BLX_ECOMPACTED;
	}
	return blx__model_take(model, event.key, event.key_len, event.value, event.value_len,
		event.is_delete ? 0 : event.revision);
}

static int take_answer(
	blx_place_model *model, const struct blx__answer *answer, struct blx__watch_at *at)
{
	struct blx__reader reader = blx__reader_of(answer->body, answer->body_len);
	struct blx__watch_head head;
	int rv = blx__watch_head_get(&reader, &head);

	if (rv != 0) {
		return rv;
	}
	if (blx__watch_at_compare(&head.next, at) <= 0) {
		return BLX_ECOMPACTED; /* the handle has changed to a member that lags behind */
	}
	for (; rv == 0 && head.count > 0; head.count--) {
		rv = take_event(model, &reader);
	}
	*at = head.next;
	return rv;
}

static int take_batch(blx_client *client, blx_place_model *model, uint64_t until_ns,
	struct blx__watch_at *at, blx_error *error)
{
	static const char pattern[] = "/:*/**";
	struct blx__watch_spec spec = {.flags = client->replica == NULL ? BLX__WATCH_AUDIT : 0,
		.from = *at,
		.denial = model->reader.denial,
		.text = pattern,
		.text_len = sizeof pattern - 1};
	struct blx__buf body;
	struct blx__ask ask = {
		.op = BLX__OP_WATCH, .timeout_ms = blx__left_ms(until_ns), .encoded = &body};
	struct blx__answer answer;
	int rv;

	blx__buf_init(&body);
	blx__watch_spec_put(&body, &spec);
	rv = blx__client_call(client, &ask, &answer, error);
	if (rv == 0 && (rv = take_answer(model, &answer, at)) != 0) {
		(void)blx__error_set(error, rv, "%s", blx_strerror(rv));
	}
	blx__answer_finish(&answer);
	return rv;
}

/* Returns a revision that is as current as opts demand. */
static int revision_of(
	blx_client *client, const blx_read_opts *opts, uint64_t *ret_revision, blx_error *error)
{
	blx_read_info info = BLX_READ_INFO_INIT;
	blx_value *value = NULL;
	int rv = blx_get(client, "/:nodes", opts, &value, &info, error);

	blx_value_free(value);
	*ret_revision = info.revision;
	return rv == BLX_ENOENT || rv == BLX_ENOVALUE ? 0 : rv;
}

/* With sharded services, the records were read from a cut. Its revision may be that of any group,
 * so no watch continues there. A map that was the same before the read rules that out. */
static int check_shards(
	blx_client *client, blx_place_model *model, uint64_t until_ns, uint64_t *ret_version)
{
	blx_shard_location at = BLX_SHARD_LOCATION_INIT;
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	int rv;

	opts.timeout_ms = blx__left_ms(until_ns);
	rv = blx__cancel_keep(blx_shard_locate(client, "/:services/any", &opts, &at, NULL));
	*ret_version = at.map_version;
	model->reader.is_of_system =
		rv == 0 ? at.slots == 0 && (at.map_version == 0 ||
						   at.map_version == model->reader.map_version)
			: rv == BLX_ENOSYS; /* a member from before shards */
	return model->reader.is_of_system ? 0 : rv == BLX_EPERM ? rv : BLX_ECOMPACTED;
}

static int take_changes(blx_client *client, const blx_read_opts *opts, blx_place_model *model,
	uint64_t until_ns, blx_error *error)
{
	struct blx__watch_at at = {.revision = model->revision + 1};
	uint64_t revision;
	int rv = revision_of(client, opts, &revision, error);

	if (rv != 0 || revision < model->revision) {
		return rv != 0 ? rv : BLX_ECOMPACTED;
	}
	/* A batch may end inside a transaction. */
	while (rv == 0 && (at.revision <= revision || at.skip != 0)) {
		rv = take_batch(client, model, until_ns, &at, error);
	}
	if (rv == 0) {
		blx__model_end(model, at.revision - 1);
	} else {
		blx__model_clear(model);
	}
	return rv;
}

static int update(blx_client *client, blx_read_opts *opts, blx_place_model *model, blx_error *error)
{
	uint64_t until_ns = blx__until_ns(opts->timeout_ms);
	blx_error why = BLX_ERROR_INIT;
	uint64_t map_version = 0;
	int rv;

	blx__model_begin(model);
	if (!model->follows || model->reader.client != client || model->reader.reads_all) {
		return read_all(client, opts, model, error);
	}
	rv = model->reader.is_of_system ? 0 : check_shards(client, model, until_ns, &map_version);
	rv = rv != 0 ? rv : take_changes(client, opts, model, until_ns, &why);
	/* The watch gets BLX_EVERSION once services have left the system group. */
	if (rv == BLX_EPERM || rv == BLX_ECOMPACTED || rv == BLX_EVERSION) {
		model->reader.reads_all = rv == BLX_EPERM; /* audits report each refusal */
		opts->timeout_ms = blx__left_ms(until_ns);
		rv = read_all(client, opts, model, error);
		model->reader.map_version = map_version;
		return rv;
	}
	if (rv != 0) {
		blx__error_copy(error, &why);
		(void)blx__error_prefix(error, BLX__TEXT_PLACEMENT_UNREADABLE);
	}
	return rv;
}

int blx_place_model_update(blx_client *client, const blx_read_opts *user_opts,
	blx_place_model *model, blx_error *error)
{
	BLX__ENTER(error);

	blx_read_opts opts;

	if (client == NULL || model == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "place: client and model must not be NULL");
	}
	if (BLX__OPTS(&opts, user_opts, BLX_READ_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	return update(client, &opts, model, error);
}
