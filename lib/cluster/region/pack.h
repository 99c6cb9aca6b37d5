/* SPDX-License-Identifier: Apache-2.0 */
/* Packs transactions and images into the commands that a follower applies. Pure. */
#ifndef BLX_REGION_PACK_H
#define BLX_REGION_PACK_H

#include "cluster/region/wire.h"
#include "store/machine/image.h"
#include "store/watch/history.h"

/* A command ends after the transaction or item that reaches this. It takes about a millisecond. */
#define BLX__PACK_COMMAND_BYTES (128 * 1024)

/* An answer ends after the command that reaches this. This bounds the rate of a follower for each
 * request that it has in flight. With the largest transaction
 * behind it, the answer must still fit into a frame. */
#define BLX__PACK_ANSWER_BYTES (4 * 1024 * 1024)

/* A transaction with more bytes of changes than this goes by an image. */
#define BLX__PACK_TXN_BYTES (3 * 1024 * 1024)

/* Appends the command with these bytes, and empties them. */
void blx__pack_command(
	struct blx__buf *buf, struct blx__region_command command, struct blx__buf *bytes);

/* Appends a change, unless its key is local. */
void blx__pack_change(
	struct blx__buf *cargo, const struct blx__item *old_item, const struct blx__item *new_item);

/* Returns whether the history has all that follows the revision, and no slots have moved since. */
bool blx__pack_reaches(const struct blx__history *history, uint64_t revision);

/* Appends the transactions after the position, and moves it. The history must reach it. Returns
 * false if the first one is too large. Check blx__buf_ok() afterwards. */
bool blx__pack_changes(struct blx__buf *buf, const struct blx__history *history,
	struct blx__region_position *position);

/* Appends the next pieces of the image, and moves the cursor. With a base, they have only what
 * differs from that. head: the fields that all pieces share. Returns whether the image has ended.
 */
bool blx__pack_image(struct blx__buf *buf, const struct blx__image *base,
	const struct blx__image *image, const struct blx__region_command *head,
	struct blx__feed_cursor *cursor);

#endif
