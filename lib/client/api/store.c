/* SPDX-License-Identifier: Apache-2.0 */
/* Reads and single writes. A blx_value is a store item under another name. */
#include <blixard/store.h>

#include "client/api/read.h"
#include "client/api/write.h"
#include "client/handle/client.h"
#include "client/handle/root.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "store/kv/path.h"
#include "store/kv/tree.h"

#include <string.h>

void blx_read_info_init(blx_read_info *info)
{
	if (info != NULL) {
		*info = (blx_read_info)BLX_READ_INFO_INIT;
	}
}

void blx_read_opts_init(blx_read_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_read_opts)BLX_READ_OPTS_INIT;
	}
}

void blx_write_opts_init(blx_write_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_write_opts)BLX_WRITE_OPTS_INIT;
	}
}

/* ---- values ---------------------------------------------------------------- */

static struct blx__item *item_of(const blx_value *value)
{
	return (struct blx__item *)(uintptr_t)value;
}

blx_value *blx_value_ref(blx_value *value)
{
	if (value == NULL) {
		return NULL;
	}

	blx__item_ref(item_of(value));
	return value;
}

void blx_value_free(blx_value *value)
{
	if (value != NULL) {
		blx__item_unref(item_of(value));
	}
}

const void *blx_value_data(const blx_value *value)
{
	return value != NULL ? blx__item_value(item_of(value)) : NULL;
}

size_t blx_value_len(const blx_value *value)
{
	return value != NULL ? blx__item_value_len(item_of(value)) : 0;
}

uint64_t blx_value_revision(const blx_value *value)
{
	return value != NULL ? item_of(value)->mod_revision : 0;
}

uint64_t blx_value_create_revision(const blx_value *value)
{
	return value != NULL ? item_of(value)->create_revision : 0;
}

uint64_t blx_value_version(const blx_value *value)
{
	return value != NULL ? item_of(value)->version : 0;
}

/* ---- get -------------------------------------------------------------------- */

struct key {
	uint8_t bytes[BLX__KEY_LEN_MAX];
	size_t len;
};

static int key_parse(
	const blx_client *client, const char *path, struct key *ret_key, blx_error *error)
{
	if (path == NULL) {
		return blx__error_set(error, BLX_EINVAL, "no path given");
	}
	return blx__root_path(client, path, ret_key->bytes, &ret_key->len, error);
}

/* A member applies its log only as far as a leader says. Until then it may lack any value. */
static int told_absent(int code, const char *path, uint64_t age_ms, blx_error *error)
{
	const char *doubt = age_ms != UINT64_MAX ? ""
						 : "; the member has heard no leader since it "
						   "started, and may lack the value";

	if (code == BLX_ENOVALUE) {
		return blx__error_set(
			error, code, "%s: no value there, only children%s", path, doubt);
	}
	return blx__error_set(error, code, "%s: not found%s", path, doubt);
}

static void info_fill(blx_read_info *ret_info, uint64_t revision, uint64_t age_ms)
{
	blx_read_info info = {.size = sizeof info, .revision = revision, .age_ms = age_ms};

	if (ret_info != NULL) {
		BLX__OUT(ret_info, &info);
	}
}

/* Reads the replica in this process, on the caller's thread. BLX__EMOVED: it cannot answer. */
static int get_here(blx_client *client, const struct blx__replica_get *get, const char *path,
	blx_value **ret_value, blx_read_info *ret_info, blx_error *error)
{
	struct blx__item *item;
	blx_read_info info;
	int rv;

	if (blx__client_forked(client)) {
		return blx__client_may_wait(client, error);
	}
	rv = client->replica->get(client, get, &item, &info);
	if (rv == BLX__EMOVED) {
		return rv;
	}
	info_fill(ret_info, info.revision, info.age_ms);
	if (rv != 0) {
		return told_absent(rv, path, info.age_ms, error);
	}
	*ret_value = (blx_value *)item;
	return 0;
}

static void get_body(struct blx__buf *buf, const struct key *key, const struct blx__fresh *fresh)
{
	struct blx__get get = {.fresh = *fresh, .key = key->bytes, .key_len = key->len};

	blx__get_put(buf, &get);
}

/* Converts an answer of BLX__OP_GET to a value. */
static int got_value(
	int code, const uint8_t *body, size_t len, blx_value **ret_value, blx_read_info *ret_info)
{
	struct blx__got got;
	struct blx__item *item;

	if (blx__got_get(body, len, &got) != 0) {
		return code != 0 ? code : BLX_EPROTO;
	}
	info_fill(ret_info, got.revision, got.age_ms);
	if (code != 0) {
		return code;
	}
	item = blx__item_create(NULL, 0, got.value, got.value_len);
	if (item == NULL) {
		return BLX_ENOMEM;
	}
	item->create_revision = got.create_revision;
	item->mod_revision = got.mod_revision;
	item->version = got.version;
	*ret_value = (blx_value *)item;
	return 0;
}

static int get_asked(blx_client *client, const char *path, struct blx__buf *body,
	uint32_t timeout_ms, blx_value **ret_value, blx_read_info *ret_info, blx_error *error)
{
	struct blx__ask ask = {.op = BLX__OP_GET,
		.timeout_ms = timeout_ms,
		.encoded = body,
		.what = "get",
		.object = path};
	blx_read_info info = BLX_READ_INFO_INIT;
	struct blx__answer answer;
	int rv = blx__client_call(client, &ask, &answer, error);

	if (rv == 0 || rv == BLX_ENOENT || rv == BLX_ENOVALUE) {
		rv = got_value(rv, answer.body, answer.body_len, ret_value, &info);
		info_fill(ret_info, info.revision, info.age_ms);
		if (rv == BLX_ENOENT || rv == BLX_ENOVALUE) {
			(void)told_absent(rv, path, info.age_ms, error);
		} else if (rv != 0) {
			(void)blx__error_set(error, rv, "get %s: %s", path, blx_strerror(rv));
		}
	}
	blx__answer_finish(&answer);
	return rv;
}

static int get(blx_client *client, const char *path, const blx_read_opts *user_opts,
	bool consistent, blx_value **ret_value, blx_read_info *ret_info, blx_error *error)
{
	blx_read_opts opts;
	struct blx__fresh fresh;
	struct key key;
	struct blx__buf body;
	int rv;

	if (client == NULL || ret_value == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "get: client and ret_value must not be NULL");
	}
	if (ret_info != NULL && BLX__OUT_CHECK(ret_info, BLX_READ_INFO_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	rv = key_parse(client, path, &key, error);
	if (rv != 0) {
		return rv;
	}
	if (BLX__OPTS(&opts, user_opts, BLX_READ_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	if (consistent) {
		opts.consistency = BLX_READ_LINEARIZABLE;
	}
	rv = blx__read_fresh(client, &opts, &fresh, error);
	if (rv != 0) {
		return rv;
	}
	if (blx__read_is_fresh(client, &fresh)) {
		struct blx__replica_get here = {.key = key.bytes,
			.key_len = key.len,
			.is_local = fresh.mode == BLX__FRESH_LOCAL,
			.has_age = ret_info != NULL};

		rv = get_here(client, &here, path, ret_value, ret_info, error);
		if (rv != BLX__EMOVED) {
			return rv;
		}
	}
	blx__buf_init(&body);
	get_body(&body, &key, &fresh);
	return get_asked(client, path, &body, opts.timeout_ms, ret_value, ret_info, error);
}

int blx_get(blx_client *client, const char *path, const blx_read_opts *opts, blx_value **ret_value,
	blx_read_info *ret_info, blx_error *error)
{
	BLX__ENTER(error);
	return get(client, path, opts, false, ret_value, ret_info, error);
}

int blx_get_consistent(blx_client *client, const char *path, const blx_read_opts *opts,
	blx_value **ret_value, blx_read_info *ret_info, blx_error *error)
{
	BLX__ENTER(error);
	return get(client, path, opts, true, ret_value, ret_info, error);
}

struct get_pending {
	blx_read_cb cb;
	void *data;
};

static void get_pending_fill(void *state, const void *data)
{
	memcpy(state, data, sizeof(struct get_pending));
}

static void on_got(const struct blx__response *response, void *data)
{
	struct get_pending pending = *(struct get_pending *)data;
	blx_read_info info = BLX_READ_INFO_INIT;
	blx_error error = BLX_ERROR_INIT;
	blx_value *value = NULL;
	int rv = response->code;

	if (rv == 0 || rv == BLX_ENOENT || rv == BLX_ENOVALUE) {
		rv = got_value(rv, response->body, response->body_len, &value, &info);
		if (rv != 0) {
			(void)blx__error_set(&error, rv, "get: %s", blx_strerror(rv));
		}
	} else {
		(void)blx__response_error(response, &error);
	}
	pending.cb(rv, &error, value, &info, pending.data);
	blx_value_free(value);
}

int blx_get_async(blx_client *client, const char *path, const blx_read_opts *user_opts,
	blx_read_cb cb, void *data, blx_op **ret_op, blx_error *error)
{
	BLX__ENTER(error);

	blx_read_opts opts;
	struct blx__fresh fresh;
	struct key key;
	struct blx__buf body;
	struct blx__ask ask = {.op = BLX__OP_GET,
		.encoded = &body,
		.what = "get",
		.object = path,
		.ret_op = ret_op,
		.state_size = sizeof(struct get_pending),
		.fill = get_pending_fill};
	struct get_pending pending = {.cb = cb, .data = data};
	int rv;

	if (client == NULL || cb == NULL) {
		return blx__error_set(error, BLX_EINVAL, "get: client and cb must not be NULL");
	}
	rv = key_parse(client, path, &key, error);
	if (rv != 0) {
		return rv;
	}
	if (BLX__OPTS(&opts, user_opts, BLX_READ_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	rv = blx__read_fresh(client, &opts, &fresh, error);
	if (rv != 0) {
		return rv;
	}
	blx__buf_init(&body);
	get_body(&body, &key, &fresh);
	ask.timeout_ms = opts.timeout_ms;
	return blx__client_start(client, &ask, on_got, &pending, error);
}

/* ---- single writes --------------------------------------------------------------- */

int blx_put(blx_client *client, const char *path, const void *value, size_t len,
	const blx_write_opts *opts, uint64_t *ret_revision, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__line line = {.kind = BLX__LINE_PUT, .path = path, .value = value, .len = len};

	return blx__line_write(client, &line, opts, ret_revision, error);
}

int blx_put_if_absent(blx_client *client, const char *path, const void *value, size_t len,
	const blx_write_opts *opts, uint64_t *ret_revision, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__line line = {
		.kind = BLX__LINE_PUT_IF_ABSENT, .path = path, .value = value, .len = len};

	return blx__line_write(client, &line, opts, ret_revision, error);
}

int blx_cas(blx_client *client, const char *path, const void *expect, size_t expect_len,
	const void *value, size_t len, const blx_write_opts *opts, uint64_t *ret_revision,
	blx_error *error)
{
	BLX__ENTER(error);

	struct blx__line line = {.kind = BLX__LINE_CAS,
		.path = path,
		.value = value,
		.len = len,
		.expect = expect,
		.expect_len = expect_len};

	return blx__line_write(client, &line, opts, ret_revision, error);
}

int blx_cas_revision(blx_client *client, const char *path, uint64_t expect_revision,
	const void *value, size_t len, const blx_write_opts *opts, uint64_t *ret_revision,
	blx_error *error)
{
	BLX__ENTER(error);

	struct blx__line line = {.kind = BLX__LINE_CAS_REVISION,
		.path = path,
		.value = value,
		.len = len,
		.expect_revision = expect_revision};

	return blx__line_write(client, &line, opts, ret_revision, error);
}

int blx_delete(blx_client *client, const char *path, const blx_write_opts *opts,
	uint64_t *ret_revision, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__line line = {.kind = BLX__LINE_DELETE, .path = path};

	return blx__line_write(client, &line, opts, ret_revision, error);
}

int blx_put_async(blx_client *client, const char *path, const void *value, size_t len,
	const blx_write_opts *opts, blx_write_cb cb, void *data, blx_op **ret_op, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__line line = {.kind = BLX__LINE_PUT, .path = path, .value = value, .len = len};

	return blx__line_start(client, &line, opts, cb, data, ret_op, error);
}

int blx_put_if_absent_async(blx_client *client, const char *path, const void *value, size_t len,
	const blx_write_opts *opts, blx_write_cb cb, void *data, blx_op **ret_op, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__line line = {
		.kind = BLX__LINE_PUT_IF_ABSENT, .path = path, .value = value, .len = len};

	return blx__line_start(client, &line, opts, cb, data, ret_op, error);
}

int blx_cas_async(blx_client *client, const char *path, const void *expect, size_t expect_len,
	const void *value, size_t len, const blx_write_opts *opts, blx_write_cb cb, void *data,
	blx_op **ret_op, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__line line = {.kind = BLX__LINE_CAS,
		.path = path,
		.value = value,
		.len = len,
		.expect = expect,
		.expect_len = expect_len};

	return blx__line_start(client, &line, opts, cb, data, ret_op, error);
}

int blx_cas_revision_async(blx_client *client, const char *path, uint64_t expect_revision,
	const void *value, size_t len, const blx_write_opts *opts, blx_write_cb cb, void *data,
	blx_op **ret_op, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__line line = {.kind = BLX__LINE_CAS_REVISION,
		.path = path,
		.value = value,
		.len = len,
		.expect_revision = expect_revision};

	return blx__line_start(client, &line, opts, cb, data, ret_op, error);
}

int blx_delete_async(blx_client *client, const char *path, const blx_write_opts *opts,
	blx_write_cb cb, void *data, blx_op **ret_op, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__line line = {.kind = BLX__LINE_DELETE, .path = path};

	return blx__line_start(client, &line, opts, cb, data, ret_op, error);
}
