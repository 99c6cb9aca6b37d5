/* SPDX-License-Identifier: Apache-2.0 */
/* The client handle, and requests for status and snapshots. */
#include <blixard/client.h>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/mem.h"
#include "base/opts.h"
#include "base/texts.h"
#include "client/both.h"
#include "client/client.h"
#include "client/remote.h"
#include "client/root.h"
#include "sys/files.h"

#include <stdio.h>
#include <string.h>

void blx_client_opts_init(blx_client_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_client_opts)BLX_CLIENT_OPTS_INIT;
	}
}

int blx_client_open(const char *address, const blx_client_opts *user_opts, blx_client **ret_client,
	blx_error *error)
{
	BLX__ENTER(error);

	blx_client_opts opts;
	struct blx__key root;
	int rv;

	if (BLX__OPTS(&opts, user_opts, BLX_CLIENT_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	if ((address == NULL && opts.credentials == NULL) || ret_client == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"open a client: needs an address or credentials, and ret_client must not "
			"be NULL");
	}
	if (opts.other_credentials != NULL && address != NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"open a client: the credentials of two clusters take no address");
	}
	if (opts.connect_timeout_ms == 0) {
		opts.connect_timeout_ms = BLX_TIMEOUT_DEFAULT_MS;
	}
	rv = blx__root_parse(opts.root, &root, error);
	if (rv == 0) {
		rv = opts.other_credentials != NULL
			     ? blx__both_open(&opts, ret_client, error)
			     : blx__client_remote_open(address, &opts, ret_client, error);
	}
	if (rv == 0) {
		(*ret_client)->root = root;
	}
	return rv;
}

void blx_client_free(blx_client *client)
{
	if (client != NULL) {
		client->ops->close(client);
	}
}

void blx_free(void *data)
{
	blx__free(data);
}

/* Sends a request whose answer is text. */
static int text_of(blx_client *client, const struct blx__ask *ask, const char *what,
	char **ret_text, blx_error *error)
{
	struct blx__answer answer;
	int rv;

	if (client == NULL || ret_text == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"%s: client and the place for the result must not be NULL", what);
	}
	rv = blx__client_call(client, ask, &answer, error);
	if (rv == 0) {
		*ret_text = blx__strndup((const char *)answer.body, answer.body_len);
		if (*ret_text == NULL) {
			rv = blx__error_set(error, BLX_ENOMEM, "%s: out of memory", what);
		}
	}
	blx__answer_finish(&answer);
	return rv;
}

int blx_status(blx_client *client, uint32_t timeout_ms, char **ret_json, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__ask ask = {.op = BLX__OP_STATUS, .timeout_ms = timeout_ms};

	return text_of(client, &ask, "status", ret_json, error);
}

int blx_metrics_text(blx_client *client, const char *member, uint32_t timeout_ms, char **ret_text,
	blx_error *error)
{
	BLX__ENTER(error);

	struct blx__ask ask = {.op = BLX__OP_METRICS,
		.timeout_ms = timeout_ms,
		.body = member,
		.body_len = member != NULL ? strlen(member) : 0};

	return text_of(client, &ask, "metrics", ret_text, error);
}

int blx_health_get(blx_client *client, uint32_t timeout_ms, char **ret_json, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__ask ask = {.op = BLX__OP_HEALTH, .timeout_ms = timeout_ms};
	blx_error why = BLX_ERROR_INIT;
	int rv = text_of(client, &ask, "health", ret_json, &why);

	return rv == 0 ? 0
		       : blx__error_set(error, rv, BLX__TEXT_HEALTH_FAILED "%.200s", why.message);
}

struct pending {
	blx_json_cb cb;
	void *data;
	const char *what; /* begins the messages of errors */
};

static void on_text(const struct blx__response *response, void *data)
{
	struct pending pending = *(struct pending *)data;
	BLX__CLEANUP_FREE char *text = NULL;
	blx_error error = BLX_ERROR_INIT;
	blx_error why = BLX_ERROR_INIT;
	int rv = response->code;

	blx__free(data);
	if (rv != 0) {
		(void)blx__response_error(response, &why);
	} else {
		text = blx__strndup((const char *)response->body, response->body_len);
		rv = text != NULL ? 0 : blx__error_set(&why, BLX_ENOMEM, "out of memory");
	}
	if (rv != 0) {
		(void)blx__error_set(&error, rv, "%s%.200s", pending.what, why.message);
	}
	pending.cb(rv, &error, text, pending.data);
}

/* The asynchronous form of text_of(). */
static int text_start(blx_client *client, const struct blx__ask *ask, const struct pending *from,
	blx_error *error)
{
	struct pending *pending;
	int rv;

	if (client == NULL || from->cb == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "%sclient and cb must not be NULL", from->what);
	}
	pending = blx__memdup(from, sizeof *from);
	if (pending == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "%sout of memory", from->what);
	}
	rv = blx__client_start(client, ask, on_text, pending, error);
	if (rv != 0) {
		blx__free(pending);
	}
	return rv;
}

int blx_status_async(blx_client *client, uint32_t timeout_ms, blx_json_cb cb, void *data,
	blx_op **ret_op, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__ask ask = {.op = BLX__OP_STATUS, .timeout_ms = timeout_ms, .ret_op = ret_op};
	struct pending pending = {.cb = cb, .data = data, .what = "status: "};

	return text_start(client, &ask, &pending, error);
}

int blx_health_get_async(blx_client *client, uint32_t timeout_ms, blx_json_cb cb, void *data,
	blx_op **ret_op, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__ask ask = {.op = BLX__OP_HEALTH, .timeout_ms = timeout_ms, .ret_op = ret_op};
	struct pending pending = {.cb = cb, .data = data, .what = BLX__TEXT_HEALTH_FAILED};

	return text_start(client, &ask, &pending, error);
}

/* ---- saving a snapshot ---------------------------------------------------------- */

struct save {
	blx_client *client;
	const struct blx__files *files;
	struct blx__file *file;
	const char *path;
	uint32_t timeout_ms;
	uint64_t token;
	uint64_t size;
	uint32_t crc;
};

static int save_make(struct save *save, blx_error *error)
{
	struct blx__ask ask = {.op = BLX__OP_SNAP_MAKE, .timeout_ms = save->timeout_ms};
	struct blx__answer answer;
	struct blx__reader reader;
	int rv = blx__client_call(save->client, &ask, &answer, error);

	if (rv == 0) {
		reader = blx__reader_of(answer.body, answer.body_len);
		save->token = blx__get_u64(&reader);
		save->size = blx__get_u64(&reader);
		save->crc = blx__get_u32(&reader);
		if (!blx__reader_done(&reader)) {
			rv = blx__error_set(error, BLX_EPROTO, "save a snapshot: malformed answer");
		}
	}
	blx__answer_finish(&answer);
	return rv;
}

/* Fetches one piece and writes it to its place in the file. *crc continues over the piece. */
static int save_piece(
	struct save *save, uint64_t offset, uint32_t *crc, size_t *ret_len, blx_error *error)
{
	struct blx__ask ask = {.op = BLX__OP_SNAP_PIECE, .timeout_ms = save->timeout_ms};
	struct blx__answer answer;
	struct blx__reader reader;
	uint8_t body[16];
	const uint8_t *bytes;
	uint32_t piece_crc;
	int rv;

	blx__store_u64(body, save->token);
	blx__store_u64(body + 8, offset);
	ask.body = body;
	ask.body_len = sizeof body;
	rv = blx__client_call(save->client, &ask, &answer, error);
	if (rv == 0) {
		reader = blx__reader_of(answer.body, answer.body_len);
		piece_crc = blx__get_u32(&reader);
		bytes = blx__get_bytes(&reader, answer.body_len, ret_len);
		if (!blx__reader_done(&reader) || *ret_len == 0 ||
			blx__crc32c(0, bytes, *ret_len) != piece_crc) {
			rv = blx__error_set(error, BLX_EPROTO,
				"save %s: a piece arrived damaged; try again", save->path);
		} else {
			*crc = blx__crc32c(*crc, bytes, *ret_len);
			rv = save->files->ops->write(save->file, bytes, *ret_len, offset, error);
		}
	}
	blx__answer_finish(&answer);
	return rv;
}

static int save_all(struct save *save, blx_error *error)
{
	uint64_t offset = 0;
	uint32_t crc = 0;
	int rv = 0;

	while (rv == 0 && offset < save->size) {
		size_t len = 0;

		rv = save_piece(save, offset, &crc, &len, error);
		if (rv == 0) {
			/* A member's log may be on this disk, and would wait for one long sync. */
			rv = save->files->ops->sync(save->file, error);
		}
		offset += len;
	}
	if (rv == 0 && (offset != save->size || crc != save->crc)) {
		rv = blx__error_set(error, BLX_EPROTO,
			"save %s: the file arrived damaged; try again", save->path);
	}
	return rv;
}

static int save_to(struct save *save, const char *tmp, blx_error *error)
{
	unsigned flags = BLX__OPEN_WRITE | BLX__OPEN_CREATE | BLX__OPEN_EXCLUSIVE;
	int rv = save_make(save, error);

	if (rv != 0) {
		return rv;
	}
	rv = save->files->ops->open(save->files, tmp, flags, &save->file, error);
	if (rv != 0) {
		return rv;
	}
	rv = save_all(save, error);
	save->files->ops->close(save->file);
	if (rv == 0) {
		rv = save->files->ops->rename(save->files, tmp, save->path, error);
	}
	if (rv != 0) {
		/* Returns the first error, so ignore this one. */
		(void)save->files->ops->remove(save->files, tmp, NULL);
	}
	return rv;
}

static bool file_exists(const struct blx__files *files, const char *path)
{
	struct blx__file *file;

	if (files->ops->open(files, path, BLX__OPEN_READ, &file, NULL) != 0) {
		return false;
	}
	files->ops->close(file);
	return true;
}

int blx_snapshot_save(blx_client *client, const char *path, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER(error);

	struct save save = {.client = client,
		.files = &blx__files_posix,
		.path = path,
		.timeout_ms = timeout_ms != 0 ? timeout_ms : 60000};
	char *tmp;
	size_t size;
	int rv;

	if (client == NULL || path == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "save a snapshot: client and path must not be NULL");
	}
	if (file_exists(save.files, path)) {
		return blx__error_set(error, BLX_EEXIST, "save %s: the file exists already", path);
	}
	size = strlen(path) + sizeof ".part";
	tmp = blx__malloc(size);
	if (tmp == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "save %s: out of memory", path);
	}
	(void)snprintf(tmp, size, "%s.part", path);
	rv = save_to(&save, tmp, error);
	blx__free(tmp);
	return rv;
}
