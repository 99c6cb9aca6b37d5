/* SPDX-License-Identifier: Apache-2.0 */
/* What a move carries from one group to another: values, removals and sessions. Pure. */
#ifndef BLX_MACHINE_CARGO_H
#define BLX_MACHINE_CARGO_H

#include "store/machine/image.h"

/* A part ends after the piece that reaches one of these. */
#define BLX__CARGO_BYTES  (256 * 1024)
#define BLX__CARGO_PIECES 512

/* These numbers are stored on disk: never reuse one. */
enum blx__cargo_kind {
	BLX__CARGO_ITEM = 1,
	BLX__CARGO_GONE = 2,
	BLX__CARGO_SESSION = 3,
	/* From BLX__FORMAT_TIMED_SESSIONS on: a session that the target drops if it may have
	 * expired there. The cargo has to say so, because a group with shards does not know the
	 * cluster version. It is read as a SESSION with is_timed. */
	BLX__CARGO_TIMED_SESSION = 4
};

/* All bytes are borrowed. */
struct blx__cargo {
	uint8_t kind;
	struct blx__image_item item; /* GONE: only its key. SESSION: its value is the state */
	uint64_t session;
	bool is_timed;
};

struct blx__buf;
struct blx__caller;
struct blx__reader;

void blx__cargo_put_item(struct blx__buf *buf, const struct blx__item *item);
void blx__cargo_put_gone(struct blx__buf *buf, const uint8_t *key, size_t key_len);
void blx__cargo_put_session(struct blx__buf *buf, const struct blx__caller *caller, bool is_timed);

/* Returns false at the end, or after it has failed the reader. */
bool blx__cargo_get(struct blx__reader *reader, struct blx__cargo *ret_cargo);

#endif
