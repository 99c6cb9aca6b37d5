/* SPDX-License-Identifier: Apache-2.0 */
/* Keys and transactions for tests, from paths and strings. An unexpected error fails the test. */
#ifndef BLX_TESTS_SUPPORT_TXNS_H
#define BLX_TESTS_SUPPORT_TXNS_H

#include "store/kv/path.h"
#include "store/kv/tree.h"
#include "store/kv/txn.h"

struct blx__key key_at(const char *path);

/* Borrows the key and the value. value may be NULL. */
struct blx__txn_line line_at(int kind, const struct blx__key *key, const char *value);
void txn_add(struct blx__txn *txn, int kind, const char *path, const char *value);
/* Empties the transaction for the next lines. */
void txn_reset(struct blx__txn *txn);

/* Appends the encoding of a transaction that has only this line. */
void line_encode(const struct blx__txn_line *line, struct blx__buf *body);
/* Returns what blx__txn_check_puts() says of a transaction that has only this line. */
int line_check(const struct blx__txn_line *line,
	int (*check)(const struct blx__txn_line *put, blx_error *error), blx_error *error);

/* Applies a transaction without any rule for records. Returns the code of its outcome. */
int tree_apply(struct blx__tree **tree, const struct blx__txn *txn, uint64_t revision);
/* Applies one put. Returns the item, which the tree owns. */
const struct blx__item *tree_write(
	struct blx__tree **tree, const char *path, const char *value, uint64_t revision);

#endif
