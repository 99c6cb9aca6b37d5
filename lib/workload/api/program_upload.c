/* SPDX-License-Identifier: Apache-2.0 */
/* The digest of a program, and its way from a client to the first node. */
#include "client/kit/deadline.h"
#include "client/kit/status.h"
#include "core/base/codec.h"
#include "core/base/opts.h"
#include "core/os/tls/sha256.h"
#include "workload/api/channel.h"
#include "workload/api/program_pack.h"

#include <stdio.h>

#define STEP_MS 60000

/* For the answer of a helper that has ended. */
#define LAST_WORDS_MS 2000

/* Puts the operation and the path before the message of the packer. */
static int fail_to_read(const char *path, const blx_error *why, blx_error *error)
{
	bool is_url = why->code == BLX_ENOENT &&
		      (strncmp(path, "https://", 8) == 0 || strncmp(path, "http://", 7) == 0);

	if (is_url) { /* it may have a token */
		return blx__error_set(error, why->code,
			"read the program: a URL is no path; write url=URL,sha256=CHECKSUM, or "
			"{url: URL, sha256: CHECKSUM} in a file");
	}
	return blx__error_set(error, why->code, "read the program %.80s: %s", path, why->message);
}

static int take_to_hash(const uint8_t *bytes, size_t len, void *data, blx_error *error)
{
	blx__sha256_add(data, bytes, len);
	return 0;
}

static int hash_path(
	const char *path, char ret_digest[BLX__DIGEST_SIZE], uint64_t *ret_size, blx_error *error)
{
	blx_error why = BLX_ERROR_INIT;
	struct blx__sha256 hash;
	int rv;

	blx__sha256_init(&hash);
	rv = blx__program_pack(path, take_to_hash, &hash, ret_size, &why);
	if (blx__sha256_finish(&hash, ret_digest) != 0 && rv == 0) {
		rv = blx__error_set(&why, BLX_ENOMEM, "out of memory");
	}
	return rv != 0 ? fail_to_read(path, &why, error) : 0;
}

int blx_program_digest(const char *path, char **ret_sha256, uint64_t *ret_size, blx_error *error)
{
	BLX__ENTER(error);

	char digest[BLX__DIGEST_SIZE];
	uint64_t size = 0;
	char *copy;
	int rv;

	if (path == NULL || ret_sha256 == NULL || ret_size == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"read a program: path, ret_sha256 and ret_size must not be NULL");
	}
	rv = hash_path(path, digest, &size, error);
	if (rv != 0) {
		return rv;
	}
	copy = blx__strdup(digest);
	if (copy == NULL) {
		return blx__error_set(
			error, BLX_ENOMEM, "read the program %.80s: out of memory", path);
	}
	*ret_sha256 = copy;
	*ret_size = size;
	return 0;
}

/* ---- the upload -------------------------------------------------------------------- */

struct upload {
	blx_client *client; /* borrowed, like path */
	const char *path;
	blx_upload_opts opts;
	struct blx__channel_to to;
	char digest[BLX__DIGEST_SIZE];
	uint64_t size;

	/* Of the current attempt. */
	blx_channel *channel; /* owned */
	uint64_t resumed;     /* bytes that the node had */
	uint64_t packed;
	bool has_write_failed;
};

void blx_upload_opts_init(blx_upload_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_upload_opts)BLX_UPLOAD_OPTS_INIT;
	}
}

/* A helper that refuses the rest of the package has said why. */
static int write_bytes(struct upload *upload, const uint8_t *bytes, size_t len, blx_error *error)
{
	int rv = blx_channel_write(upload->channel, bytes, len, upload->opts.timeout_ms, error);
	blx_error why = BLX_ERROR_INIT;

	upload->has_write_failed = rv != 0;
	if (rv == BLX_ESESSION &&
		blx__channel_await(upload->channel, LAST_WORDS_MS, NULL, &why) != 0 &&
		why.code != BLX_ETIMEOUT) {
		blx__error_copy(error, &why);
		return why.code;
	}
	return rv;
}

static int fail_changed(blx_error *error)
{
	return blx__error_set(error, BLX_ECONFLICT, "it has changed during the upload");
}

static int take_to_send(const uint8_t *bytes, size_t len, void *data, blx_error *error)
{
	struct upload *upload = data;
	uint64_t skip = upload->resumed > upload->packed ? upload->resumed - upload->packed : 0;
	int rv;

	upload->packed += len;
	if (upload->packed > upload->size) {
		return fail_changed(error);
	}
	if (skip >= len) {
		return 0;
	}
	rv = write_bytes(upload, bytes + skip, len - (size_t)skip, error);
	if (rv == 0 && upload->opts.progress != NULL) {
		upload->opts.progress(upload->packed, upload->size, upload->opts.data);
	}
	return rv;
}

static int send_package(struct upload *upload, blx_error *error)
{
	uint8_t head[sizeof(uint64_t)];
	blx_error why = BLX_ERROR_INIT;
	uint64_t size = 0;
	int rv;

	blx__store_u64(head, upload->size);
	rv = write_bytes(upload, head, sizeof head, &why);
	rv = rv != 0 ? rv : blx__program_pack(upload->path, take_to_send, upload, &size, &why);
	if (rv == 0 && size != upload->size) {
		rv = fail_changed(&why);
	}
	if (rv != 0 && !upload->has_write_failed) {
		return fail_to_read(upload->path, &why, error);
	}
	if (rv != 0) {
		blx__error_copy(error, &why);
	}
	return rv;
}

static int attempt(struct upload *upload, blx_error *error)
{
	uint32_t step_ms = upload->opts.timeout_ms;
	int rv;

	upload->channel = NULL;
	upload->resumed = 0;
	upload->packed = 0;
	upload->has_write_failed = false;
	rv = blx__channel_open(
		upload->client, &upload->to, blx__until_ns(step_ms), &upload->channel, error);
	rv = rv != 0 ? rv : blx__channel_await(upload->channel, step_ms, &upload->resumed, error);
	rv = rv != 0 ? rv : send_package(upload, error);
	rv = rv != 0 ? rv : blx__channel_await(upload->channel, step_ms, NULL, error);
	blx_channel_free(upload->channel);
	return rv;
}

static int measure(struct upload *upload, blx_error *error)
{
	blx_error why = BLX_ERROR_INIT;

	if (upload->opts.sha256 == NULL) {
		return hash_path(upload->path, upload->digest, &upload->size, error);
	}
	memcpy(upload->digest, upload->opts.sha256, sizeof upload->digest);
	return blx__program_pack(upload->path, NULL, NULL, &upload->size, &why) != 0
		       ? fail_to_read(upload->path, &why, error)
		       : 0;
}

static int find_own_node(
	const struct upload *upload, char ret_node[BLX_NAME_SIZE], blx_error *error)
{
	json_t *status = NULL;
	int rv = blx__status_load(upload->client, upload->opts.timeout_ms, &status, error);
	const char *name = json_string_value(json_object_get(status, "name"));

	(void)snprintf(ret_node, BLX_NAME_SIZE, "%s", name != NULL ? name : "");
	json_decref(status);
	return rv;
}

int blx_program_upload(blx_client *client, const char *name, const char *node, const char *path,
	const blx_upload_opts *opts, blx_error *error)
{
	BLX__ENTER(error);

	struct upload upload = {.client = client, .path = path};
	char own[BLX_NAME_SIZE];
	int rv;

	if (BLX__OPTS(&upload.opts, opts, BLX_UPLOAD_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	if (client == NULL || name == NULL || path == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"upload a program: client, name and path must not be NULL");
	}
	if (upload.opts.sha256 != NULL && !blx__digest_is_valid(upload.opts.sha256)) {
		return blx__error_set(error, BLX_EINVAL,
			"upload a program: sha256 must be 64 hex digits in lower case");
	}
	upload.opts.timeout_ms = upload.opts.timeout_ms != 0 ? upload.opts.timeout_ms : STEP_MS;
	upload.to =
		(struct blx__channel_to){"upload the program of", name, node != NULL ? node : own,
			.kind = BLX__CHANNEL_PROGRAM_WRITE, .digest = upload.digest};
	rv = node != NULL ? 0 : find_own_node(&upload, own, error);
	rv = rv != 0 ? rv : measure(&upload, error);
	rv = rv != 0 ? rv : attempt(&upload, error);
	if (rv == BLX_ECORRUPT && upload.resumed > 0) { /* the node has dropped its older bytes */
		rv = attempt(&upload, error);
	}
	return blx__error_leave(rv == BLX_EEXIST ? 0 : rv, error);
}
