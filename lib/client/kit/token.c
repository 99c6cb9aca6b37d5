/* SPDX-License-Identifier: Apache-2.0 */
/* Makes tokens: a record in the store, and the text that belongs to it. */
#include <blixard/client.h>
#include <blixard/record.h>
#include <blixard/store.h>

#include "client/handle/hosts.h"
#include "client/kit/status.h"
#include "core/base/cluster_id.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "core/base/time.h"
#include "core/os/tls/crypto.h"
#include "store/kv/json.h"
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

static int status_read(
	blx_client *client, uint32_t timeout_ms, json_t **ret_status, blx_error *error)
{
	char *text = NULL;
	int rv = blx_status(client, timeout_ms, &text, error);

	*ret_status = rv == 0 ? blx__json_loads(text, 0) : NULL;
	blx_free(text);
	return rv;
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

/* A member that has just started reports its own clock as the cluster's time, until it has heard a
 * voter. A member that lags may still list the name after its removal. A linearizable read waits
 * for both, also if it finds nothing. */
static int status_confirmed(blx_client *client, uint32_t timeout_ms, const char *name,
	json_t **ret_status, blx_error *error)
{
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	blx_value *value = NULL;
	int rv = status_read(client, timeout_ms, ret_status, error);

	if (rv != 0 || (!json_is_false(json_object_get(*ret_status, "caught_up")) &&
			       !has_member(*ret_status, name))) {
		return rv;
	}
	json_decref(*ret_status);
	opts.consistency = BLX_READ_LINEARIZABLE;
	opts.timeout_ms = timeout_ms;
	rv = blx_get(client, "/:tokens", &opts, &value, NULL, error);
	blx_value_free(value);
	if (rv != BLX_ECANCELED && !blx_err_is_temporary(rv)) {
		return status_read(client, timeout_ms, ret_status, error);
	}
	if (error != NULL) {
		error->outcome = BLX_OUTCOME_NOT_APPLIED;
	}
	return rv;
}

/* Takes the cluster's id, its time and some of its members from the status. */
static int hosts_take(blx_client *client, uint32_t timeout_ms, struct blx__invite *invite,
	int64_t *ret_time_ms, blx_error *error)
{
	const json_t *member;
	const char *id;
	json_t *status;
	size_t i;
	int rv = status_confirmed(client, timeout_ms, invite->name, &status, error);

	if (rv != 0) {
		return rv;
	}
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
	id = json_string_value(json_object_get(status, "cluster_id"));
	if (rv == 0 && (id == NULL || !blx__cluster_id_parse(id, invite->cluster_id) ||
			       invite->hosts_count == 0)) {
		rv = blx__error_set(error, BLX_EPROTO, "make a token: the status is malformed");
	}
	*ret_time_ms = time_of(status);
	json_decref(status);
	return rv;
}

/* ---- the record ------------------------------------------------------------------------ */

static int record_fill(blx_record *record, const blx_token_opts *opts, const char *key,
	int64_t time_ms, blx_error *error)
{
	int rv = blx_record_set_integer(record, "role", opts->role, error);

	if (rv == 0) {
		rv = blx_record_set_text(record, "key", key, error);
	}
	return rv == 0 ? blx_record_set_integer(record, "expires_at",
				 (time_ms + opts->ttl_ms) * BLX__NS_PER_MS, error)
		       : rv;
}

/* Marks the token of a client as trusted if access rules are disabled now. A client that was
 * invited under access rules stays bound by them. */
static int trust_fill(
	blx_client *client, const blx_token_opts *opts, blx_record *record, blx_error *error)
{
	blx_read_opts read = BLX_READ_OPTS_INIT;
	blx_config config = BLX_CONFIG_INIT;
	int rv;

	if (opts->role != BLX_TOKEN_CLIENT) {
		return 0;
	}
	read.timeout_ms = opts->timeout_ms;
	read.consistency = BLX_READ_LINEARIZABLE;
	rv = blx_config_get(client, &read, &config, error);
	return rv == 0 ? blx_record_set_integer(record, "trusted", config.acl_enabled == 0, error)
		       : rv;
}

static int record_put(blx_client *client, const blx_token_opts *opts,
	const struct blx__invite *invite, int64_t time_ms, blx_error *error)
{
	blx_write_opts write = BLX_WRITE_OPTS_INIT;
	struct blx__pin public; /* has the same form */
	char key[BLX__PIN_TEXT_SIZE];
	blx_record *record = NULL;
	int rv = blx_record_create(BLX_RECORD_TOKEN, NULL, 0, &record, error);

	if (rv == 0 && blx__sign_public(invite->seed, public.bytes) != 0) {
		rv = blx__error_set(error, BLX_ENOMEM, "make a token: out of memory");
	}
	if (rv == 0) {
		rv = record_fill(record, opts, blx__pin_text(&public, key), time_ms, error);
	}
	if (rv == 0) {
		rv = trust_fill(client, opts, record, error);
	}
	if (rv == 0) {
		write.timeout_ms = opts->timeout_ms;
		rv = blx_record_cas(client, opts->name, NULL, record, &write, error);
	}
	blx_record_free(record);
	return rv == BLX_ECONFLICT
		       ? blx__error_set(error, BLX_EEXIST,
				 "make a token: %s already has one; remove that token first",
				 opts->name)
		       : rv;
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

int blx_token_create(
	blx_client *client, const blx_token_opts *user_opts, char **ret_token, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct blx__invite invite = {.hosts_count = 0};
	char text[BLX__INVITE_TEXT_SIZE];
	blx_token_opts opts;
	int64_t time_ms = 0;
	int rv;

	if (BLX__WRITE_OPTS(&opts, user_opts, BLX_TOKEN_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	if (client == NULL || ret_token == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "make a token: client and ret_token must not be NULL");
	}
	rv = opts_check(&opts, error);
	if (rv != 0) {
		return rv;
	}
	(void)snprintf(invite.name, sizeof invite.name, "%s", opts.name);
	invite.role = (uint8_t)opts.role;
	blx__random_bytes(invite.seed, sizeof invite.seed);
	rv = hosts_take(client, opts.timeout_ms, &invite, &time_ms, error);
	if (rv == 0 && blx__invite_text(&invite, text) != 0) {
		rv = blx__error_set(error, BLX_ENOMEM, "make a token: out of memory");
	}
	if (rv == 0) {
		rv = record_put(client, &opts, &invite, time_ms, error);
	}
	if (rv == 0) {
		*ret_token = blx__strdup(text);
		rv = *ret_token != NULL ? 0 : BLX_ENOMEM;
	}
	blx__wipe(text, sizeof text);
	blx__wipe(&invite, sizeof invite);
	return rv;
}
