/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A record below /:waits (cluster/group/checkpoints.h). Its first line of text is the era. Each
 * further one has the time that a wait has spent in milliseconds, a space and its key: "4200 n3".
 * Pure.
 */
#ifndef BLX_RECORD_CHECKPOINT_RECORD_H
#define BLX_RECORD_CHECKPOINT_RECORD_H

#include "core/base/buf.h"
#include "core/base/codec.h"

#include <stdbool.h>
#include <stdint.h>

#define BLX__CHECKPOINTS_DIR     ":waits"

#define BLX__CHECKPOINT_KEY_SIZE 160

/* Eight years. */
#define BLX__CHECKPOINT_SPENT_MAX_MS (UINT64_C(1) << 38)

struct blx__checkpoint_line {
	uint64_t spent_ms;
	char key[BLX__CHECKPOINT_KEY_SIZE];
};

/* Returns whether a line can have this key. */
bool blx__checkpoint_key_is_valid(const char *key);

void blx__checkpoints_encode_era(struct blx__buf *buf, uint64_t era);
/* The key must be valid. A longer time is stored as the maximum. */
void blx__checkpoints_encode_line(struct blx__buf *buf, uint64_t spent_ms, const char *key);

/* Both return false at the end of the record, and if the line is malformed. */
bool blx__checkpoints_decode_era(struct blx__reader *reader, uint64_t *ret_era);
bool blx__checkpoints_decode_line(
	struct blx__reader *reader, struct blx__checkpoint_line *ret_line);

#endif
