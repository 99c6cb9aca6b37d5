/* SPDX-License-Identifier: Apache-2.0 */
#include "store/kv/txn_move.h"

#include "core/base/assert.h"
#include "store/kv/keep.h"
#include "store/kv/txn_impl.h"

#include <string.h>

struct mover {
	blx__key_move *move;
	void *data;
};

/* Reads a line that blx__txn_add() has written. */
static struct blx__txn_line next(struct blx__reader *reader)
{
	struct blx__txn_line line;
	int rv = blx__txn_line_get(reader, &line);

	INVARIANT(rv == 0);
	return line;
}

static int add(const struct mover *mover, const struct blx__txn_line *line, struct blx__txn *to)
{
	struct blx__txn_line moved = *line;
	struct blx__key key = {.len = line->key_len};
	int rv = 0;

	if (!blx__txn_is_group(line->kind)) {
		memcpy(key.bytes, line->key, line->key_len);
		rv = mover->move(mover->data, &key);
		if (rv == 0) {
			INVARIANT(key.len <= sizeof key.bytes);
		}
		moved.key = key.bytes;
		moved.key_len = key.len;
	}
	return rv != 0 ? rv : blx__txn_add(to, &moved);
}

static int add_guards(
	const struct mover *mover, struct blx__reader *reader, uint64_t count, struct blx__txn *to)
{
	int rv = 0;

	while (rv == 0 && count-- > 0) {
		struct blx__txn_line guard = next(reader);

		rv = add(mover, &guard, to);
	}
	return rv;
}

/* Adds a put whose conditions have keys of their own. */
static int add_put_while(
	const struct mover *mover, const struct blx__txn_line *put, struct blx__txn *to)
{
	struct blx__reader reader = blx__reader_of(put->keep, put->keep_len);
	struct blx__txn_line moved = *put;
	struct blx__txn conditions;
	struct blx__buf keep;
	int rv;

	blx__txn_init(&conditions);
	blx__buf_init(&keep);
	rv = add_guards(mover, &reader, blx__get_varint(&reader), &conditions);
	if (rv == 0) {
		INVARIANT(blx__reader_done(&reader));
		blx__keep_encode(&conditions, &keep);
		moved.keep = keep.data;
		moved.keep_len = keep.len;
		rv = blx__buf_ok(&keep) ? add(mover, &moved, to) : BLX_ENOMEM;
	}
	blx__buf_finish(&keep);
	blx__txn_finish(&conditions);
	return rv;
}

static int add_ops(
	const struct mover *mover, const struct blx__buf *ops, uint32_t count, struct blx__txn *to)
{
	struct blx__reader reader = blx__reader_of(ops->data, ops->len);
	int rv = 0;

	while (rv == 0 && count-- > 0) {
		struct blx__txn_line op = next(&reader);

		rv = op.kind == BLX__TXN_PUT_WHILE ? add_put_while(mover, &op, to)
						   : add(mover, &op, to);
	}
	if (rv == 0) {
		POST(blx__reader_done(&reader)); /* the count is that of the lines */
	}
	return rv;
}

int blx__txn_move(const struct blx__txn *from, blx__key_move *move, void *data, struct blx__txn *to)
{
	struct mover mover = {.move = move, .data = data};
	struct blx__reader guards = blx__reader_of(from->guards.data, from->guards.len);
	int rv = add_guards(&mover, &guards, from->guards_count, to);

	if (rv == 0) {
		rv = add_ops(&mover, &from->ops, from->ops_count, to);
	}
	if (rv == 0 && from->has_else) {
		rv = blx__txn_else(to);
	}
	return rv != 0 ? rv : add_ops(&mover, &from->else_ops, from->else_count, to);
}
