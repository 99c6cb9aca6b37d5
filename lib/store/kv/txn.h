/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Transactions: guards, operations and else-operations as bytes, and their effect on a tree.
 * Pure. The numbers of kinds are stored on disk and sent over the network: never reuse one.
 *
 * blx__txn_check() refuses invalid transactions before they are logged. blx__txn_apply()
 * nevertheless handles any bytes safely, and refuses invalid ones in the same way on every
 * replica.
 */
#ifndef BLX_STORE_TXN_H
#define BLX_STORE_TXN_H

#include "core/base/buf.h"
#include "core/base/codec.h"
#include "core/base/error.h"
#include "store/kv/effort.h"
#include "store/kv/tree.h"

#include <blixard/txn.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum blx__txn_kind {
	/* guards */
	BLX__TXN_IF_ABSENT = 1,
	BLX__TXN_IF_EXISTS = 2,
	BLX__TXN_IF_VALUE = 3,
	BLX__TXN_IF_REVISION = 4, /* 0: absent */
	BLX__TXN_IF_VERSION = 5,  /* 0: absent */
	BLX__TXN_IF_FIELDS = 6,   /* value: a JSON object with the fields that must be equal */
	BLX__TXN_IF_CHILDREN = 7, /* exactly this number of children */
	BLX__TXN_IF_FEWER = 8,
	BLX__TXN_IF_MORE = 9,
	/* groups: the lines up to the matching END count as one guard; no key */
	BLX__TXN_ALL = 10,
	BLX__TXN_ANY = 11,
	BLX__TXN_NONE = 12,
	BLX__TXN_END = 13,
	/* operations */
	BLX__TXN_PUT = 64,
	BLX__TXN_DELETE = 65,
	BLX__TXN_DELETE_TREE = 66,
	BLX__TXN_GET = 67,
	BLX__TXN_PUT_WHILE = 68 /* a put with conditions, see kv/keep.h */
};

struct blx__txn_line {
	uint8_t kind;
	const uint8_t *key; /* borrowed */
	size_t key_len;
	const uint8_t *value; /* borrowed; PUT, PUT_WHILE, IF_VALUE, IF_FIELDS */
	size_t value_len;
	const uint8_t *keep; /* borrowed; PUT_WHILE */
	size_t keep_len;
	uint64_t revision; /* IF_REVISION; also the number for IF_VERSION and guards on children */
};

/* A transaction under construction. Plain memory, owned by the caller. */
struct blx__txn {
	struct blx__buf guards;
	struct blx__buf ops;
	struct blx__buf else_ops;
	uint32_t guards_count;
	uint32_t ops_count;
	uint32_t else_count;
	bool has_else;
};

void blx__txn_init(struct blx__txn *txn);
void blx__txn_finish(struct blx__txn *txn);

/* Adds a guard, or an operation to the current branch. BLX_ETOOBIG: more than
 * BLX_TXN_OPS_MAX lines or BLX_TXN_BYTES_MAX bytes. BLX_EINVAL: a guard after
 * blx__txn_else(). BLX_ENOMEM. */
int blx__txn_add(struct blx__txn *txn, const struct blx__txn_line *line);
int blx__txn_else(struct blx__txn *txn); /* BLX_EINVAL: called twice */

/* Appends the transaction's bytes. Check blx__buf_ok() afterwards. */
void blx__txn_encode(const struct blx__txn *txn, struct blx__buf *buf);
/* The same for a transaction of this one operation. It copies the value only once. */
void blx__txn_encode_op(const struct blx__txn_line *op, struct blx__buf *buf);
/* Returns the free capacity with which that does not grow the buffer. */
size_t blx__txn_op_capacity(const struct blx__txn_line *op);

/* Checks that the bytes are a transaction within the limits and with valid keys. BLX_EINVAL,
 * BLX_ETOOBIG, BLX_EPROTO, with the reason. BLX_EVERSION: it has a kind of a later version. */
int blx__txn_check(const void *data, size_t len, blx_error *error);

/* Returns whether the transaction needs a later version. Only scans its lines. */
bool blx__txn_is_later(const void *data, size_t len);

/* A run of checked lines. Reading them again cannot fail. */
struct blx__txn_section {
	uint32_t count;
	size_t at;      /* offset in the bytes */
	bool system;    /* some keys are in the system's namespace, "/:...", or the root above it */
	size_t records; /* bytes of the values put there */
	struct blx__effort effort;
};

/* A transaction that was read and checked. */
struct blx__txn_reader {
	const void *data; /* borrowed */
	size_t len;
	struct blx__txn_section guards;
	struct blx__txn_section ops;
	struct blx__txn_section else_ops;
	struct blx__txn_line last_op; /* of ops, if it has any; most have no other */
	bool has_else;
	bool is_v1; /* read by blx__txn_read_v1() */
};

/* Reads and checks the whole transaction. Returns the codes of blx__txn_check(). deep: also
 * checks the JSON in it, as applying it needs. txn has no meaning after a failure. */
int blx__txn_read(
	const void *data, size_t len, bool deep, struct blx__txn_reader *txn, blx_error *error);

/* Reads a transaction of an entry of format 1. It is checked and applied without the bounds that
 * the first release lacked: BLX_TXN_RECORDS_MAX, BLX_TXN_REMOVED_MAX, BLX_TXN_FIELDS_BYTES_MAX and
 * BLX_TXN_FIELDS_READ_MAX. Its JSON is not checked: the leader did that before it logged it. */
int blx__txn_read_v1(const void *data, size_t len, struct blx__txn_reader *txn);

/* Like blx__txn_check(). *ret_system: the transaction has operations on keys below "/:".
 * *ret_effort: the effort of applying it, set on success. */
int blx__txn_check_ops(const void *data, size_t len, bool *ret_system,
	struct blx__effort *ret_effort, blx_error *error);

/* Checks the value of a put. Returns 0, or an error code and sets error. */
typedef int blx__put_check(const struct blx__txn_line *put, blx_error *error);

/* Calls check for each put in both branches, until it returns non-zero, and returns that
 * value. The transaction must have passed blx__txn_check(). */
int blx__txn_check_puts(const void *data, size_t len, blx__put_check *check, blx_error *error);

/* Returns whether is() is true for any operation in either branch. The transaction must have
 * passed blx__txn_check(). */
bool blx__txn_has_op(const void *data, size_t len, bool (*is)(const struct blx__txn_line *op));

/* Calls visit for each operation of one branch, until it returns non-zero, and returns that
 * value. The transaction must have passed blx__txn_check(). */
typedef int blx__op_visit(void *data, const struct blx__txn_line *line);
int blx__txn_each_op(const void *txn, size_t len, bool is_else, blx__op_visit *visit, void *data);

/* Calls visit for each guard and for each operation of both branches, likewise. Groups of guards
 * have no lines of their own. */
int blx__txn_each_line(const void *txn, size_t len, blx__op_visit *visit, void *data);

/* The same for a transaction that was read. */
int blx__txn_visit(const struct blx__txn_reader *txn, blx__op_visit *visit, void *data);

static inline bool blx__txn_counts_children(uint8_t kind)
{
	return kind >= BLX__TXN_IF_CHILDREN && kind <= BLX__TXN_IF_MORE;
}

/* Returns whether a line of this kind may change the tree. */
static inline bool blx__txn_writes(uint8_t kind)
{
	return kind >= BLX__TXN_PUT && kind != BLX__TXN_GET;
}

/* The outcome of a transaction. */
struct blx__txn_outcome {
	int code;        /* BLX_OK; BLX_ECONFLICT: a guard failed and there is no else-branch;
			  * BLX_ETOOBIG: the transaction exceeds the bounds of kv/meter.h, or
			  * reads or removes too much; or a code of blx__txn_check() */
	const char *why; /* static text: which limit was exceeded; may be NULL */
	bool changed;    /* the tree has changed, so the revision is used */
	uint64_t conflict_revision; /* modification revision at the failed guard's key; 0: no
				     * value there, or the guard was a group */
};

/*
 * Applies the transaction to *tree, which is replaced if something changes. revision is the
 * revision of the changes. Returns 0 and sets *ret_outcome; on BLX_OK also appends the
 * result to result. BLX_ENOMEM: the transaction may be partly applied, and the tree must not
 * be used any more.
 */
int blx__txn_apply(struct blx__tree **tree, const void *data, size_t len, uint64_t revision,
	struct blx__txn_outcome *ret_outcome, struct blx__buf *result);

/*
 * Receives each change of a transaction, in order, right after it was made. old_item and
 * new_item are borrowed until cb returns; NULL means none. Return false to skip the
 * remaining changes. The removal of a large subtree then continues without reporting each
 * item.
 */
struct blx__txn_changes {
	bool (*cb)(void *data, struct blx__item *old_item, struct blx__item *new_item);
	void *data;
};

/* The target of a transaction. */
struct blx__txn_target {
	struct blx__tree **tree;
	uint64_t revision;
	const struct blx__txn_changes *changes; /* borrowed; NULL: changes are not reported */
};

/* Like blx__txn_apply(). */
int blx__txn_apply_to(const struct blx__txn_target *target, const void *data, size_t len,
	struct blx__txn_outcome *ret_outcome, struct blx__buf *result);

/* The same for a transaction that was read deeply. */
int blx__txn_apply_read(const struct blx__txn_target *target, const struct blx__txn_reader *txn,
	struct blx__txn_outcome *ret_outcome, struct blx__buf *result);

/* The result consists of a head and one entry for each executed operation. */
struct blx__txn_result_head {
	bool succeeded; /* the guards held */
	uint32_t count;
};

struct blx__txn_op_result {
	uint8_t kind;
	uint8_t existed;      /* the key had a value; GET: 2 means only children */
	uint64_t count;       /* DELETE_TREE */
	const uint8_t *value; /* GET, borrowed; NULL: none */
	size_t value_len;
	uint64_t create_revision;
	uint64_t mod_revision; /* GET */
	uint64_t version;
};

int blx__txn_result_head_get(struct blx__reader *reader, struct blx__txn_result_head *ret_head);
int blx__txn_op_result_get(struct blx__reader *reader, struct blx__txn_op_result *ret_result);
void blx__txn_op_result_put(struct blx__buf *buf, const struct blx__txn_op_result *result);

#endif
