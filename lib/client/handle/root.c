/* SPDX-License-Identifier: Apache-2.0 */
#include "client/handle/root.h"

#include "client/handle/client.h"
#include "core/base/assert.h"
#include "store/kv/pattern.h"
#include "store/kv/txn_move.h"
#include "store/record/cluster/lease_record.h"
#include "store/request/op.h"

#include <stdio.h>
#include <string.h>

int blx__root_parse(const char *path, struct blx__key *ret_root, blx_error *error)
{
	bool dir;

	ret_root->len = 0;
	return path == NULL ? 0
			    : blx__path_parse(path, strlen(path), ret_root->bytes, &ret_root->len,
				      &dir, error);
}

int blx__root_allows(const blx_client *client, uint8_t op, blx_error *error)
{
	static const uint8_t allowed[] = {BLX__OP_WRITE, BLX__OP_GET, BLX__OP_LIST, BLX__OP_BARRIER,
		BLX__OP_STATUS, BLX__OP_WATCH, BLX__OP_LEASE_KEEP, BLX__OP_HEALTH, BLX__OP_LOCATE,
		BLX__REQUEST_PAUSE};

	if (client->root.len == 0 || memchr(allowed, op, sizeof allowed) != NULL) {
		return 0;
	}
	return blx__error_set(error, BLX_EPERM,
		"%s: not available on a handle with a root, which is for paths below it only",
		blx__op_row(op)->name);
}

/* ---- on the way to a member ------------------------------------------------------- */

bool blx__root_has(const struct blx__key *root, const uint8_t *key, size_t len)
{
	return blx__key_is_within(key, len, root->bytes, root->len);
}

/* Returns whether the key belongs to the whole cluster and to no root. Locks, elections and
 * triggers are values like others, so each root has its own. */
static bool is_of_cluster(const uint8_t *key, size_t len)
{
	static const struct blx__key own[] = {{.bytes = ":locks", .len = sizeof ":locks" - 1},
		{.bytes = ":elections", .len = sizeof ":elections" - 1},
		{.bytes = ":triggers", .len = sizeof ":triggers" - 1}};

	return blx__key_is_system(key, len) && !blx__root_has(&own[0], key, len) &&
	       !blx__root_has(&own[1], key, len) && !blx__root_has(&own[2], key, len);
}

/* path may be a pattern. */
static int refuse(const blx_client *client, const char *path, int code, blx_error *error)
{
	char root[BLX__PATH_TEXT_SIZE];

	(void)blx__path_format(client->root.bytes, client->root.len, root);
	return blx__error_set(error, code,
		code == BLX_EPERM ? "%.80s: belongs to the cluster, and this handle is limited to "
				    "the root %.80s"
				  : "%.80s: too long or too deep below the root %.80s",
		path, root);
}

static int refuse_key(
	const blx_client *client, const uint8_t *key, size_t len, int code, blx_error *error)
{
	char path[BLX__PATH_TEXT_SIZE];

	(void)blx__path_format(key, len, path);
	return refuse(client, path, code, error);
}

/* Puts the root of the handle before the key. */
static int below_root(
	const blx_client *client, uint8_t key[BLX__KEY_LEN_MAX], size_t *len, blx_error *error)
{
	struct blx__key moved = client->root;

	PRE(client->root.len > 0);

	if (*len > 0) {
		if (moved.len + 1 + *len > BLX__KEY_LEN_MAX) {
			return refuse_key(client, key, *len, BLX_ETOOBIG, error);
		}
		moved.bytes[moved.len++] = BLX__KEY_SEPARATOR;
		memcpy(moved.bytes + moved.len, key, *len);
		moved.len += *len;
	}
	if (!blx__key_valid(moved.bytes, moved.len)) {
		return refuse_key(client, key, *len, BLX_ETOOBIG, error);
	}
	memcpy(key, moved.bytes, moved.len);
	*len = moved.len;
	return 0;
}

int blx__root_enter(
	const blx_client *client, uint8_t key[BLX__KEY_LEN_MAX], size_t *len, blx_error *error)
{
	uint64_t lease;

	if (client->root.len == 0 || blx__lease_key_is(key, *len, &lease)) {
		return 0;
	}
	if (is_of_cluster(key, *len)) {
		return refuse_key(client, key, *len, BLX_EPERM, error);
	}
	return below_root(client, key, len, error);
}

int blx__root_path(const blx_client *client, const char *path, uint8_t ret_key[BLX__KEY_LEN_MAX],
	size_t *ret_len, blx_error *error)
{
	bool dir;
	int rv = blx__path_parse(path, strlen(path), ret_key, ret_len, &dir, error);

	return rv != 0 ? rv : blx__root_enter(client, ret_key, ret_len, error);
}

int blx__root_pattern(const blx_client *client, const char *pattern,
	char ret_text[BLX__PATTERN_LEN_MAX + 1], blx_error *error)
{
	struct blx__pattern parsed;
	size_t len = 0;
	int rv = blx__pattern_parse(pattern, strlen(pattern), &parsed, error);

	if (rv == 0 && client->root.len > 0) {
		if (is_of_cluster(parsed.key, parsed.fixed_len)) {
			return refuse(client, pattern, BLX_EPERM, error);
		}
		len = blx__path_format(client->root.bytes, client->root.len, ret_text);
	}
	if (rv != 0) {
		return rv;
	}
	if (len + strlen(pattern) > BLX__PATTERN_LEN_MAX) {
		return refuse(client, pattern, BLX_ETOOBIG, error);
	}
	(void)snprintf(ret_text + len, BLX__PATTERN_LEN_MAX + 1 - len, "%s", pattern);
	return blx__pattern_parse(ret_text, strlen(ret_text), &parsed, error);
}

struct enter {
	const blx_client *client;
	blx_error *error;
};

static int on_key(void *data, struct blx__key *key)
{
	const struct enter *enter = data;

	return blx__root_enter(enter->client, key->bytes, &key->len, enter->error);
}

int blx__root_txn(const blx_client *client, const struct blx__txn *txn, struct blx__txn *ret_txn,
	blx_error *error)
{
	blx_error why = BLX_ERROR_INIT;
	struct enter enter = {.client = client, .error = &why};
	int rv = blx__txn_move(txn, on_key, &enter, ret_txn);

	if (rv == 0) {
		return 0;
	}
	return blx__error_set_write(error, rv, BLX_OUTCOME_NOT_APPLIED, "transaction: %s",
		why.code != 0 ? why.message : blx_strerror(rv));
}

/* ---- on the way back -------------------------------------------------------------- */

bool blx__root_format(const struct blx__key *root, const uint8_t *key, size_t len,
	char ret_path[BLX__PATH_TEXT_SIZE])
{
	size_t from = root->len;
	uint64_t lease;

	if (!blx__root_has(root, key, len)) {
		if (!blx__lease_key_is(key, len, &lease)) {
			return false;
		}
		from = 0;
	}
	from += from > 0 && len > from ? 1 : 0; /* the separator */
	(void)blx__path_format(key + from, len - from, ret_path);
	return true;
}
