/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Moves values between stores: export and import, and the replay of writes that a promotion has
 * lost. Each handle advances by one step per call, so the caller can show progress or stop. These
 * functions are in libblixard-ops.
 */
#ifndef BLIXARD_TRANSFER_H
#define BLIXARD_TRANSFER_H

#include <blixard/client.h>
#include <blixard/error.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct blx_export blx_export;

/*
 * Reads the values at and below path, as they were at one moment. The path "/" leaves out the
 * system's values below "/:". Over several groups of shards this takes a snapshot, which needs the
 * right to save one, and space in $TMPDIR or /var/tmp until blx_export_free(). BLX_EIO.
 *
 * The read is linearizable, so it needs a quorum. Leases, times to live and conditions are not
 * exported: a value that an import creates is permanent.
 */
BLX_API int blx_export_open(blx_client *client, const char *path, uint32_t timeout_ms,
	blx_export **ret_export, blx_error *error);
BLX_API void blx_export_free(blx_export *values); /* Frees the export. NULL is allowed. */

/* Sets *ret_line to the next value as one line of JSON, without a newline: "path", "value" or
 * "value_base64", and "revision". It is valid until the next call, and NULL at the end. BLX_EIO. */
BLX_API int blx_export_next(blx_export *values, const char **ret_line, blx_error *error);
/* Returns the revision of the values; 0: they are from a snapshot. */
BLX_API uint64_t blx_export_revision(const blx_export *values);
/* Returns an upper bound of the number of values, for progress; 0: unknown. */
BLX_API size_t blx_export_total(const blx_export *values);

typedef struct blx_import blx_import;

/* Parses and checks len bytes of text (text.h): the lines of an export, or the output of "etcdctl
 * get -w json" or "consul kv export". prefix, such as "/old", goes before each path, and may be
 * NULL. Free *ret_import with blx_import_free(). BLX_EINVAL, BLX_ETOOBIG: the message names the
 * line. */
BLX_API int blx_import_create(const void *text, size_t len, const char *prefix,
	blx_import **ret_import, blx_error *error);
BLX_API void blx_import_free(blx_import *values); /* Frees the import. NULL is allowed. */

/* Leaves out the next key of etcd or Consul that cannot be imported, such as one that is too long.
 * *ret_cause names its line and the cause, and is borrowed from values. *ret_code is the code of
 * that cause. BLX_ENOENT: no such key is left. */
BLX_API int blx_import_skip(blx_import *values, const char **ret_cause, int *ret_code);

/* Writes the next batch, of about 1 MiB, over any existing values; an export of etcd or Consul
 * without any value only creates paths. An overwritten value loses its lease, time to live and
 * conditions, except below "/:". Call it until all entries are written. After a failure, the next
 * call repeats the batch. BLX_EINVAL, BLX_ETOOBIG: a key needs blx_import_skip() first. */
BLX_API int blx_import_write(
	blx_client *client, blx_import *values, uint32_t timeout_ms, blx_error *error);

typedef struct blx_import_status {
	size_t size;
	size_t entries;
	size_t written;        /* the first ones */
	size_t unknown;        /* the next ones: a failed batch may have written them all */
	const char *next_path; /* of the first entry that is not written; NULL: none. Borrowed */
	size_t next_line;      /* where that entry begins */
	size_t folders;        /* empty keys that end with "/"; they are no entries */
	size_t leased;         /* entries that lose their lease or session; see below */
	size_t flagged;        /* entries that lose their flags of Consul */
	int is_keys_only;      /* 1: it has an export of etcd or Consul without any value */
	size_t kept;           /* written entries of such an export that left a value unchanged */
	size_t escaped;        /* entries whose path has a "/" of their key as %2F */
	size_t invalid;        /* keys for blx_import_skip(); they are no entries */
} blx_import_status;

#define BLX_IMPORT_STATUS_INIT                                                                     \
	{                                                                                          \
		sizeof(blx_import_status), 0, 0, 0, NULL, 0, 0, 0, 0, 0, 0, 0, 0                   \
	}
BLX_API void blx_import_status_init(blx_import_status *status);

/* Describes the input, and how far it is written. Set ret_status->size first. leased grows with the
 * batches: it also counts the entries that overwrite a value with a lease, a time to live or
 * conditions, if the client may read that value. */
BLX_API int blx_import_status_get(
	const blx_import *values, blx_import_status *ret_status, blx_error *error);

typedef struct blx_replay blx_replay;

/* Parses len bytes that have an entry of blx_region_diff() in each line, as "region diff -o json"
 * prints them. With force 1, the replay overwrites what the new primary has changed. Free
 * *ret_replay with blx_replay_free(). BLX_EINVAL: the message names the line. */
BLX_API int blx_replay_create(
	const void *text, size_t len, int force, blx_replay **ret_replay, blx_error *error);
BLX_API void blx_replay_free(blx_replay *replay); /* Frees the replay. NULL is allowed. */

enum blx_replay_result {
	BLX_REPLAY_APPLIED = 0,
	BLX_REPLAY_PRESENT = 1,  /* the primary has the result of the write already */
	BLX_REPLAY_CONFLICT = 2, /* the primary has changed the path, and keeps its value */
	BLX_REPLAY_SKIPPED = 3   /* a record of the old primary, or a value with conditions */
};

/* Replays the next lost write at the new primary, and sets *ret_result to an enum
 * blx_replay_result. *ret_path is valid until the next call, and NULL at the end. After a failure,
 * the next call repeats the write.
 */
BLX_API int blx_replay_next(blx_client *client, blx_replay *replay, uint32_t timeout_ms,
	const char **ret_path, int *ret_result, blx_error *error);

#ifdef __cplusplus
}
#endif

#endif
