/* SPDX-License-Identifier: Apache-2.0 */
/* Makes tokens: a record in the store, and the text that belongs to it. */
#include <blixard/client.h>
#include <blixard/record.h>
#include <blixard/store.h>

#include "client/api/read.h"
#include "client/handle/hosts.h"
#include "client/handle/sequence.h"
#include "client/kit/record_store.h"
#include "client/kit/status.h"
#include "core/base/cluster_id.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "core/base/time.h"
#include "core/os/tls/crypto.h"
#include "store/kv/json.h"
#include "store/record/cluster/settings.h"
#include "store/record/table/value.h"
#include "store/request/invite.h"

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#define TTL_DEFAULT_MS 900000u
#define TTL_MIN_MS     1000u
#define TTL_MAX_MS     (7u * 24 * 3600 * 1000)

void blx_token_opts_init(blx_token_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_token_opts)BLX_TOKEN_OPTS_INIT;
	}
}

/* ---- where the cluster is ------------------------------------------------------------ */

static void host_add(struct blx__invite *invite, const json_t *member)
{
	if (json_is_true(json_object_get(member, "connected")) &&
		invite->hosts_count < BLX__INVITE_HOSTS_MAX &&
		blx__host_read(member, &invite->hosts[invite->hosts_count])) {
		invite->hosts_count++;
	}
}

/* The leader judges a token by the cluster's time. Members of older releases do not report it. */
static int64_t time_of(const json_t *status)
{
	const json_t *time_ms = json_object_get(status, "time_ms");
	struct timespec now;

	if (json_integer_value(time_ms) > 0 && json_integer_value(time_ms) <= BLX__TIME_MAX_MS) {
		return json_integer_value(time_ms);
	}
	(void)clock_gettime(CLOCK_REALTIME, &now);
	return (int64_t)now.tv_sec * 1000;
}

static bool has_member(const json_t *status, const char *name)
{
	const json_t *member;
	size_t i;

	json_array_foreach(json_object_get(status, "members"), i, member)
	{
		const char *own = json_string_value(json_object_get(member, "name"));

		if (own != NULL && strcmp(own, name) == 0) {
			return true;
		}
	}
	return false;
}

/* Takes the cluster's id and some of its members from the status. */
static int hosts_take(const json_t *status, struct blx__invite *invite, blx_error *error)
{
	const char *id = json_string_value(json_object_get(status, "cluster_id"));
	const json_t *member;
	size_t i;
	int rv = 0;

	if (has_member(status, invite->name)) {
		rv = blx__error_set(
			error, BLX_EEXIST, "make a token: %s is a member already", invite->name);
	}
	if (rv == 0 && invite->name[0] == BLX__INVITE_REUSABLE) {
		rv = blx__status_check_version(status, BLX__INVITE_REUSABLE_VERSION,
			"make a token: a reusable token", ", or make a token for one name", error);
	}
	json_array_foreach(json_object_get(status, "members"), i, member)
	{
		host_add(invite, member);
	}
	if (rv == 0 && (id == NULL || !blx__cluster_id_parse(id, invite->cluster_id) ||
			       invite->hosts_count == 0)) {
		rv = blx__error_set(error, BLX_EPROTO, "make a token: the status is malformed");
	}
	return rv;
}

/* ---- the record ------------------------------------------------------------------------ */

/* The steps: read the status, perhaps again after a linearizable read; for a client, read whether
 * access rules apply; put the record. */
struct maker {
	struct blx__sequence sequence;
	struct blx__invite invite;
	uint32_t ttl_ms;
	uint32_t timeout_ms;
	blx_token_cb cb; /* NULL: a thread waits */
	void *data;

	bool is_confirmed; /* the linearizable read has ended */
	bool is_repeated;  /* the put */
	bool is_trusted;
	int64_t time_ms; /* of the cluster */
	char text[BLX__INVITE_TEXT_SIZE];
};

static struct maker *maker_of(struct blx__sequence *sequence)
{
	return blx__container_of(sequence, struct maker, sequence);
}

static int record_fill(blx_record *record, const struct maker *maker, blx_error *error)
{
	struct blx__pin public; /* has the same form */
	char key[BLX__PIN_TEXT_SIZE];
	int rv;

	if (blx__sign_public(maker->invite.seed, public.bytes) != 0) {
		return blx__error_set(error, BLX_ENOMEM, "make a token: out of memory");
	}
	rv = blx_record_set_integer(record, "role", maker->invite.role, error);
	if (rv == 0) {
		rv = blx_record_set_text(record, "key", blx__pin_text(&public, key), error);
	}
	if (rv == 0) {
		rv = blx_record_set_integer(record, "expires_at",
			(maker->time_ms + maker->ttl_ms) * BLX__NS_PER_MS, error);
	}
	return rv == 0 && maker->is_trusted ? blx_record_set_integer(record, "trusted", 1, error)
					    : rv;
}

static void record_put(struct maker *maker);

static void record_on_put(int code, const blx_error *error, uint64_t revision, void *data)
{
	struct maker *maker = data;
	struct blx__sequence *sequence = &maker->sequence;

	(void)revision;
	if (code == BLX_ESESSION && blx__write_was_deferred(error) && !maker->is_repeated) {
		maker->is_repeated = true;
		record_put(maker);
	} else if (code == BLX_ECONFLICT) {
		(void)blx__error_set(&sequence->error, BLX_EEXIST,
			"make a token: %s already has one; remove that token first",
			maker->invite.name);
		blx__sequence_end(sequence, &sequence->error);
	} else {
		blx__sequence_end(sequence, error);
	}
}

static void record_put(struct maker *maker)
{
	struct blx__sequence *sequence = &maker->sequence;
	blx_write_opts opts = {.size = sizeof opts, .timeout_ms = maker->timeout_ms};
	blx_error *error = &sequence->error;
	char path[BLX__PATH_TEXT_SIZE];
	blx_record *record = NULL;
	char *json = NULL;
	int rv = blx_record_create(BLX_RECORD_TOKEN, NULL, 0, &record, error);

	rv = rv != 0 ? rv : record_fill(record, maker, error);
	rv = rv != 0 ? rv : blx__record_to_stored(record, &json, error);
	rv = rv != 0 ? rv : blx__record_path(BLX_RECORD_TOKEN, maker->invite.name, path, error);
	rv = rv != 0 ? rv
		     : blx_cas_revision_async(sequence->client, path, 0, json, strlen(json), &opts,
			       record_on_put, maker, &sequence->next, error);
	blx__free(json);
	blx_record_free(record);
	blx__sequence_step(sequence, rv);
}

/* ---- the reads --------------------------------------------------------------------------- */

static void maker_read(struct maker *maker, const char *path, blx_read_cb cb)
{
	struct blx__sequence *sequence = &maker->sequence;
	blx_read_opts opts = blx__read_linearizable(maker->timeout_ms);

	blx__sequence_step(sequence, blx_get_async(sequence->client, path, &opts, cb, maker,
					     &sequence->next, &sequence->error));
}

/* The token of a client is trusted if access rules are disabled now. A client that was invited
 * under access rules stays bound by them. */
static void maker_on_rules(
	int code, const blx_error *error, blx_value *value, const blx_read_info *info, void *data)
{
	struct maker *maker = data;
	uint64_t enabled = blx__setting_default(BLX__SETTING_ACL_ENABLED);

	(void)info;
	if (code == 0) {
		(void)blx__setting_read(BLX__SETTING_ACL_ENABLED, blx_value_data(value),
			blx_value_len(value), &enabled);
	}
	maker->is_trusted = enabled == 0;
	if (!blx__sequence_stops(
		    &maker->sequence, code == BLX_ENOENT || code == BLX_ENOVALUE ? NULL : error)) {
		record_put(maker);
	}
}

static void maker_ask_status(struct blx__sequence *sequence);

static void maker_on_confirmed(
	int code, const blx_error *error, blx_value *value, const blx_read_info *info, void *data)
{
	struct maker *maker = data;
	bool has_failed = code == BLX_ECANCELED || blx_err_is_temporary(code);

	(void)value;
	(void)info;
	maker->is_confirmed = true;
	if (!blx__sequence_stops(&maker->sequence, has_failed ? error : NULL)) {
		maker_ask_status(&maker->sequence);
	}
}

static void maker_take_status(struct maker *maker, const json_t *status)
{
	blx_error *error = &maker->sequence.error;
	int rv = hosts_take(status, &maker->invite, error);

	maker->time_ms = time_of(status);
	if (rv == 0 && blx__invite_text(&maker->invite, maker->text) != 0) {
		rv = blx__error_set(error, BLX_ENOMEM, "make a token: out of memory");
	}
	if (rv != 0) {
		blx__sequence_end(&maker->sequence, error);
	} else if (maker->invite.role == BLX_TOKEN_CLIENT) {
		maker_read(maker, "/:config/acl.enabled", maker_on_rules);
	} else {
		record_put(maker);
	}
}

/* A member that has just started reports its own clock as the cluster's time, until it has heard a
 * voter. A member that lags may still list the name after its removal. A linearizable read waits
 * for both, also if it finds nothing. */
static void maker_on_status(int code, const blx_error *error, const char *json, void *data)
{
	struct maker *maker = data;
	json_t *status;

	(void)code;
	if (blx__sequence_stops(&maker->sequence, error)) {
		return;
	}
	status = blx__json_loads(json, 0);
	if (!maker->is_confirmed && (json_is_false(json_object_get(status, "caught_up")) ||
					    has_member(status, maker->invite.name))) {
		maker_read(maker, "/:tokens", maker_on_confirmed);
	} else {
		maker_take_status(maker, status);
	}
	json_decref(status);
}

static void maker_ask_status(struct blx__sequence *sequence)
{
	struct maker *maker = maker_of(sequence);

	blx__sequence_step(
		sequence, blx_status_async(sequence->client, maker->timeout_ms, maker_on_status,
				  maker, &sequence->next, &sequence->error));
}

static void maker_end(struct blx__sequence *sequence)
{
	const struct maker *maker = maker_of(sequence);
	int code = sequence->error.code;

	if (maker->cb != NULL) {
		maker->cb(code, &sequence->error, code == 0 ? maker->text : NULL, maker->data);
	}
}

static void maker_destroy(struct blx__sequence *sequence)
{
	struct maker *maker = maker_of(sequence);

	blx__wipe(maker, sizeof *maker);
	blx__free(maker);
}

/* ---- public ------------------------------------------------------------------------------ */

static int opts_check(blx_token_opts *opts, blx_error *error)
{
	static const char allowed[] =
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
	bool is_reusable = opts->name != NULL && opts->name[0] == BLX__INVITE_REUSABLE;
	const char *name = is_reusable ? opts->name + 1 : opts->name;

	if (name == NULL || name[0] == '\0' || strlen(opts->name) >= BLX__JOIN_NAME_SIZE ||
		name[strspn(name, allowed)] != '\0') {
		return blx__error_set(error, BLX_EINVAL,
			"make a token: needs the name of the new member or client, 1 to 63 of "
			"a-z A-Z 0-9 - _ .");
	}
	if (opts->role < BLX_TOKEN_VOTER || opts->role > BLX_TOKEN_REGION) {
		return blx__error_set(
			error, BLX_EINVAL, "make a token: invalid role %d", opts->role);
	}
	if (is_reusable && opts->role != BLX_TOKEN_VOTER && opts->role != BLX_TOKEN_LEARNER) {
		return blx__error_set(error, BLX_EINVAL,
			"make a token: %s would be reusable, which only a token for members can be",
			opts->name);
	}
	if (opts->ttl_ms == 0) {
		opts->ttl_ms = TTL_DEFAULT_MS;
	}
	if (opts->ttl_ms < TTL_MIN_MS || opts->ttl_ms > TTL_MAX_MS) {
		return blx__error_set(error, BLX_EINVAL,
			"make a token: ttl_ms is %u: must be from a second to a week",
			(unsigned)opts->ttl_ms);
	}
	return 0;
}

/* has_output: the caller has given a place or a callback for the token. */
static int maker_create(blx_client *client, const blx_token_opts *user_opts, bool has_output,
	struct maker **ret_maker, blx_error *error)
{
	static const struct blx__sequence_ops ops = {.begin = maker_ask_status,
		.end = maker_end,
		.destroy = maker_destroy,
		.is_write = true};
	struct maker *maker;
	blx_token_opts opts;

	if (BLX__WRITE_OPTS(&opts, user_opts, BLX_TOKEN_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	if (client == NULL || !has_output) {
		(void)blx__error_set(error, BLX_EINVAL,
			"make a token: client, and ret_token or cb, must not be NULL");
		return BLX_EINVAL;
	}
	if (opts_check(&opts, error) != 0) {
		return BLX_EINVAL;
	}
	maker = blx__calloc(1, sizeof *maker);
	if (maker == NULL) {
		(void)blx__error_set(error, BLX_ENOMEM, "make a token: out of memory");
		return BLX_ENOMEM;
	}
	blx__sequence_init(&maker->sequence, client, &ops);
	(void)snprintf(maker->invite.name, sizeof maker->invite.name, "%s", opts.name);
	maker->invite.role = (uint8_t)opts.role;
	blx__random_bytes(maker->invite.seed, sizeof maker->invite.seed);
	maker->ttl_ms = opts.ttl_ms;
	maker->timeout_ms = opts.timeout_ms;
	*ret_maker = maker;
	return 0;
}

int blx_token_create_async(blx_client *client, const blx_token_opts *opts, blx_token_cb cb,
	void *data, blx_op **ret_op, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct maker *maker;
	int rv = maker_create(client, opts, cb != NULL, &maker, error);

	if (rv != 0) {
		return rv;
	}
	maker->cb = cb;
	maker->data = data;
	rv = blx__sequence_start(&maker->sequence, 0, ret_op, error);
	blx__op_unref(&maker->sequence.op);
	return rv;
}

int blx_token_create(
	blx_client *client, const blx_token_opts *opts, char **ret_token, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct maker *maker;
	int rv = maker_create(client, opts, ret_token != NULL, &maker, error);

	if (rv != 0) {
		return rv;
	}
	rv = blx__sequence_run(&maker->sequence, maker->timeout_ms, error);
	if (rv == 0) {
		*ret_token = blx__strdup(maker->text);
	}
	if (rv == 0 && *ret_token == NULL) {
		rv = blx__error_set_write(error, BLX_ENOMEM, BLX_OUTCOME_UNKNOWN,
			"make a token: out of memory; remove the token, and make it again");
	}
	blx__op_unref(&maker->sequence.op);
	return rv;
}
