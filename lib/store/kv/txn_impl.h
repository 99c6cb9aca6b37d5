/* SPDX-License-Identifier: Apache-2.0 */
/* The inside of transactions, shared by txn.c, txn_guard.c, txn_apply.c, keep.c and
 * effort.c. */
#ifndef BLX_STORE_TXN_IMPL_H
#define BLX_STORE_TXN_IMPL_H

#include "store/kv/effort.h"
#include "store/kv/meter.h"
#include "store/kv/txn.h"

/* Maximum bytes of a line besides key and value: kind, two lengths and revision. Also covers
 * the head of the transaction. */
#define BLX__TXN_LINE_OVERHEAD 64

/* The cost of the guards checked so far in a transaction. */
struct blx__txn_cost {
	uint64_t children; /* children to count */
	uint64_t bytes;    /* bytes of the fields that guards ask for */
	unsigned fields;   /* guards on fields */
	unsigned depth;    /* open groups */
	bool is_v1;        /* bytes has no bound */
};

/* ---- effort.c ---- */

/* Returns the time for any line, and for the bytes that it puts or compares. Measured like the
 * times in effort.c. */
static inline uint64_t blx__effort_line_ns(const struct blx__txn_line *line)
{
	enum { LINE = 500, BYTES_PER_NS = 2 };

	return LINE + (line->key_len + line->value_len) / BYTES_PER_NS;
}

/* ---- txn_guard.c ---- */

/* Checks the form of a guard, and the total cost of all guards so far. BLX_EINVAL. */
int blx__txn_guard_check(
	const struct blx__txn_line *guard, bool deep, struct blx__txn_cost *cost, blx_error *error);

bool blx__txn_is_group(uint8_t kind);

/* The result of checking guards against a tree. */
struct blx__txn_verdict {
	bool held;
	uint64_t conflict_revision; /* as in struct blx__txn_outcome */
	const uint8_t *key;         /* borrowed: if held is false, the key of the guard that
				     * decided it; NULL: none did */
	size_t key_len;
	bool too_much; /* the meter's bound was exceeded; held is not known */
};

/* Checks whether the next count lines of the reader hold. The lines must have been checked
 * before. Adds the work to the meter and stops at its bound. Returns 0 or BLX_ENOMEM. */
int blx__txn_guards_hold(const struct blx__tree *tree, struct blx__reader *reader, uint32_t count,
	struct blx__meter *meter, struct blx__txn_verdict *ret_verdict);

/* ---- txn.c ---- */

bool blx__txn_is_guard(uint8_t kind);
bool blx__txn_is_op(uint8_t kind);

/* Reads and checks the lines of a section: the count, then each line. deep: also checks the
 * JSON in them. */
int blx__txn_section_get(struct blx__reader *reader, struct blx__txn_section *ret_section,
	bool guards, bool deep, blx_error *error);

/* Reads one line, which borrows from the reader's bytes. BLX_EPROTO, BLX_EVERSION. */
int blx__txn_line_get(struct blx__reader *reader, struct blx__txn_line *ret_line);

#endif
