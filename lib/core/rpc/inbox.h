/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Turns the bytes of a stream into frames. A frame that is complete in the new bytes is
 * returned in place. Only a frame that is cut in two is copied. Memory grows with the bytes
 * that come in, not with the length that a header announces. Owned by a connection.
 *
 *	put, next until there is none or no more is wanted, keep
 */
#ifndef BLX_RPC_INBOX_H
#define BLX_RPC_INBOX_H

#include "core/base/buf.h"
#include "core/base/error.h"
#include "core/rpc/frame.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct blx__inbox {
	struct blx__buf kept; /* kept from earlier calls; comes first */
	size_t at;            /* length of the part of kept that was returned already */
	const uint8_t *bytes; /* borrowed until keep */
	size_t len;
	size_t too_long; /* the announced length that caused BLX_ETOOBIG */
};

void blx__inbox_init(struct blx__inbox *inbox);
void blx__inbox_finish(struct blx__inbox *inbox);

/* Adds new bytes, which are borrowed until blx__inbox_keep(). */
void blx__inbox_put(struct blx__inbox *inbox, const uint8_t *bytes, size_t len);

/*
 * Returns the next complete frame. Its payload is borrowed until the next call here.
 * BLX_ENOENT: no frame is complete yet. BLX_EPROTO: the next bytes are not a header.
 * BLX_ETOOBIG: the payload is longer than len_max. BLX_ECORRUPT: the payload is damaged.
 * BLX_ENOMEM. After one of the last four no more frames can be read.
 */
int blx__inbox_next(struct blx__inbox *inbox, size_t len_max, struct blx__frame *ret_frame);

/* Copies the rest of the new bytes. Returns false if out of memory. */
bool blx__inbox_keep(struct blx__inbox *inbox);

/* Returns whether all bytes that came in have been read. */
bool blx__inbox_empty(const struct blx__inbox *inbox);

#endif
