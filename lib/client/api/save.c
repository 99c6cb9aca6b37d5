/* SPDX-License-Identifier: Apache-2.0 */
/* Saves a backup: the member writes a snapshot file, and the client copies it in pieces. */
#include <blixard/client.h>

#include "client/api/read.h"
#include "core/os/cancel.h"
#include "client/handle/client.h"
#include "core/base/crc32c.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "core/os/files.h"

#include <string.h>

#define SAVE_TIMEOUT_MS 60000

struct save {
	blx_client *client;
	const struct blx__files *files;
	struct blx__file *file;
	const char *path;
	uint32_t timeout_ms;
	bool is_stale;
	uint64_t token;
	uint64_t size;
	uint32_t crc;
};

/* A call that cannot succeed leaves the file system alone. */
static int save_may_begin(const struct save *save, blx_error *error)
{
	return blx__cancel_take()
		       ? blx__error_set(error, BLX_ECANCELED, "save %s: canceled", save->path)
		       : blx__client_may_wait(save->client, error);
}

/* A member of release 0.1 does not confirm the replica of a backup by itself. */
static int save_confirm(const struct save *save, blx_error *error)
{
	struct blx__fresh fresh = {.mode = BLX__FRESH_CONFIRMED};

	return save->is_stale ? 0 : blx__read_wait(save->client, &fresh, save->timeout_ms, error);
}

static int save_make(struct save *save, blx_error *error)
{
	static const uint8_t stale = BLX__SAVE_STALE;
	struct blx__ask ask = {.op = BLX__OP_SNAP_MAKE,
		.timeout_ms = save->timeout_ms,
		.body = &stale,
		.body_len = save->is_stale ? sizeof stale : 0};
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

static int check_absent(const struct save *save, blx_error *error)
{
	struct blx__file *file;

	if (save->files->ops->open(save->files, save->path, BLX__OPEN_READ, &file, NULL) != 0) {
		return 0;
	}
	save->files->ops->close(file);
	return blx__error_set(error, BLX_EEXIST, "save %s: the file exists already", save->path);
}

/* A running save holds a lock on its file. Without a lock, a killed save has left the file. */
static int part_remove_old(const struct save *save, const char *part, blx_error *error)
{
	const struct blx__files *files = save->files;
	struct blx__file *file;
	int rv;

	if (files->ops->open(files, part, BLX__OPEN_WRITE, &file, NULL) != 0) {
		return 0;
	}
	if (files->ops->lock(file, NULL) == BLX_EINUSE) {
		rv = blx__error_set(error, BLX_EEXIST,
			"save %s: another save is writing this file; choose another name",
			save->path);
	} else {
		rv = files->ops->remove(files, part, error);
	}
	files->ops->close(file);
	return rv;
}

static int part_open(struct save *save, const char *part, blx_error *error)
{
	unsigned flags = BLX__OPEN_WRITE | BLX__OPEN_CREATE | BLX__OPEN_EXCLUSIVE;
	int rv = part_remove_old(save, part, error);

	if (rv == 0) {
		rv = save->files->ops->open(save->files, part, flags, &save->file, error);
	}
	if (rv == 0) {
		(void)save->files->ops->lock(save->file, NULL); /* some file systems have none */
	}
	return rv;
}

/* Gives the file its name, so that it survives a power cut. */
static int part_publish(const struct save *save, const char *part, blx_error *error)
{
	const char *slash = strrchr(save->path, '/');
	BLX__CLEANUP_FREE char *dir =
		slash != NULL ? blx__strndup(save->path, (size_t)(slash - save->path) + 1)
			      : blx__strdup(".");
	int rv = check_absent(save, error);

	if (dir == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "save %s: out of memory", save->path);
	}
	rv = rv != 0 ? rv : save->files->ops->rename(save->files, part, save->path, error);
	if (rv != 0) {
		return rv;
	}
	rv = save->files->ops->sync_dir(save->files, dir, error);
	if (rv == BLX_EPERM) { /* a directory that may be written, but not read */
		(void)blx__error_enter(error);
		return 0;
	}
	if (rv != 0) {
		(void)save->files->ops->remove(save->files, save->path, NULL);
	}
	return rv;
}

static int save_to(struct save *save, const char *part, blx_error *error)
{
	int rv = save_may_begin(save, error);

	rv = rv != 0 ? rv : save_confirm(save, error);
	/* The member keeps only a few files that nobody reads, so the path is tried first. */
	rv = rv != 0 ? rv : part_open(save, part, error);
	if (rv != 0) {
		return rv;
	}
	rv = save_make(save, error);
	rv = rv != 0 ? rv : save_all(save, error);
	rv = rv != 0 ? rv : part_publish(save, part, error);
	if (rv != 0) {
		/* Returns the first error, so ignore this one. */
		(void)save->files->ops->remove(save->files, part, NULL);
	}
	save->files->ops->close(save->file);
	return rv;
}

static int save_run(
	blx_client *client, const char *path, uint32_t timeout_ms, bool is_stale, blx_error *error)
{
	struct save save = {.client = client,
		.files = &blx__files_posix,
		.path = path,
		.timeout_ms = timeout_ms != 0 ? timeout_ms : SAVE_TIMEOUT_MS,
		.is_stale = is_stale};
	BLX__CLEANUP_FREE char *part = NULL;
	int rv;

	if (client == NULL || path == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "save a snapshot: client and path must not be NULL");
	}
	rv = check_absent(&save, error);
	if (rv != 0) {
		return rv;
	}
	part = blx__strjoin(path, ".", "part");
	if (part == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "save %s: out of memory", path);
	}
	return save_to(&save, part, error);
}

int blx_snapshot_save(blx_client *client, const char *path, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER(error);

	return save_run(client, path, timeout_ms, false, error);
}

int blx_snapshot_save_stale(
	blx_client *client, const char *path, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER(error);

	return save_run(client, path, timeout_ms, true, error);
}
