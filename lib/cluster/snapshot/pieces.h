/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Transfers a snapshot file to a member that lags. The sender reads the file in pieces, and the
 * receiver writes them in order. Each piece has a checksum, and so has the whole file. Received
 * pieces stay on disk, so an interrupted transfer resumes where it stopped, even after a
 * restart.
 *
 * All calls block. Call them in a worker only, and one at a time for each receiver.
 */
#ifndef BLX_SNAPSHOT_PIECES_H
#define BLX_SNAPSHOT_PIECES_H

#include "cluster/snapshot/manifest.h"
#include "cluster/snapshot/pages.h"
#include "core/base/error.h"
#include "core/os/files.h"

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Large enough that the round trip does not matter, and small enough that heartbeats on the
 * same connection pass in between. */
#define BLX__SNAPSHOT_PIECE_SIZE (1024 * 1024)

struct blx__piece {
	uint64_t offset; /* in the file */
	uint8_t *data;   /* borrowed */
	size_t len;
	uint32_t crc; /* CRC-32C of data */
};

/*
 * Reads piece->len bytes at piece->offset into piece->data, or fewer at the end of the file.
 * Sets len and crc. BLX_ENOENT: the file is gone, and the receiver needs a new manifest.
 */
int blx__snapshot_read_piece(const struct blx__files *files, const char *path,
	struct blx__piece *piece, blx_error *error);

/* Computes the size and the CRC-32C of a whole file. */
int blx__snapshot_crc(const char *path, const struct blx__snapshot_ctl *ctl, uint64_t *ret_size,
	uint32_t *ret_crc, blx_error *error);

/* Sets info->size and info->crc from a file that was just written. BLX_ECORRUPT: a page is not as
 * it was written, or the header does not fit the file. */
int blx__snapshot_read_back(const char *path, const struct blx__snapshot_ctl *ctl,
	const struct blx__pages *pages, struct blx__snapshot_info *info, blx_error *error);

struct blx__snapshot_recv;

struct blx__snapshot_recv_opts {
	const struct blx__files *files;
	const char *dir;                      /* copied */
	const struct blx__manifest *manifest; /* copied */
	const atomic_bool *cancel;            /* borrowed until destroy; may be NULL */
};

/* Opens the part file. If it exists, reads its content again for the checksum, and resumes. */
int blx__snapshot_recv_create(const struct blx__snapshot_recv_opts *opts,
	struct blx__snapshot_recv **ret_recv, blx_error *error);

/* Returns the offset of the next piece. */
uint64_t blx__snapshot_recv_offset(const struct blx__snapshot_recv *recv);

/* True if all bytes are there. Call blx__snapshot_recv_commit() next. */
bool blx__snapshot_recv_complete(const struct blx__snapshot_recv *recv);

/*
 * Writes the next piece. A refused piece is not written at all. BLX_ECORRUPT: its checksum is
 * wrong. BLX_EINVAL: it is empty, too long or not the next one. In both cases request the piece
 * at blx__snapshot_recv_offset() again.
 */
int blx__snapshot_recv_add(
	struct blx__snapshot_recv *recv, const struct blx__piece *piece, blx_error *error);

/*
 * Checks the whole file, makes it durable and gives it its final name. The caller frees
 * *ret_path with blx__free(). The content is not checked: call blx__snapshot_load() and then
 * blx__manifest_check(). BLX_ECORRUPT: the file is not the one in the manifest. The part file
 * is emptied, and the transfer starts again. BLX_EINVAL: the file is not complete yet.
 */
int blx__snapshot_recv_commit(struct blx__snapshot_recv *recv, char **ret_path, blx_error *error);

/* Closes the receiver. The part file stays, so that the transfer can resume. NULL is allowed. */
void blx__snapshot_recv_destroy(struct blx__snapshot_recv *recv);

#endif
