/* SPDX-License-Identifier: Apache-2.0 */
#include "support/txns.h"

#include "support/test.h"

#include <string.h>

struct blx__key key_at(const char *path)
{
	struct blx__key key;
	int rv = blx__path_parse(path, strlen(path), key.bytes, &key.len, NULL, NULL);

	cr_assert_eq(rv, 0, "%s", path);
	return key;
}

struct blx__txn_line line_at(int kind, const struct blx__key *key, const char *value)
{
	return (struct blx__txn_line){.kind = (uint8_t)kind,
		.key = key->bytes,
		.key_len = key->len,
		.value = (const uint8_t *)value,
		.value_len = value != NULL ? strlen(value) : 0};
}

void txn_add(struct blx__txn *txn, int kind, const char *path, const char *value)
{
	struct blx__key key = key_at(path);
	struct blx__txn_line line = line_at(kind, &key, value);

	cr_assert_eq(blx__txn_add(txn, &line), 0);
}

void txn_reset(struct blx__txn *txn)
{
	blx__txn_finish(txn);
	blx__txn_init(txn);
}

void line_encode(const struct blx__txn_line *line, struct blx__buf *body)
{
	struct blx__txn txn;

	blx__txn_init(&txn);
	cr_assert_eq(blx__txn_add(&txn, line), 0);
	blx__txn_encode(&txn, body);
	cr_assert(blx__buf_ok(body));
	blx__txn_finish(&txn);
}

int line_check(const struct blx__txn_line *line,
	int (*check)(const struct blx__txn_line *put, blx_error *error), blx_error *error)
{
	struct blx__buf body = {0};
	int rv;

	line_encode(line, &body);
	rv = blx__txn_check_puts(body.data, body.len, check, error);
	blx__buf_finish(&body);
	return rv;
}

int tree_apply(struct blx__tree **tree, const struct blx__txn *txn, uint64_t revision)
{
	struct blx__txn_outcome outcome;
	struct blx__buf result = {0};
	struct blx__buf body = {0};

	blx__txn_encode(txn, &body);
	cr_assert_eq(blx__txn_apply(tree, body.data, body.len, revision, &outcome, &result), 0);
	blx__buf_finish(&result);
	blx__buf_finish(&body);
	return outcome.code;
}

const struct blx__item *tree_write(
	struct blx__tree **tree, const char *path, const char *value, uint64_t revision)
{
	struct blx__key key = key_at(path);
	struct blx__txn txn;

	blx__txn_init(&txn);
	txn_add(&txn, BLX__TXN_PUT, path, value);
	cr_assert_eq(tree_apply(tree, &txn, revision), 0);
	blx__txn_finish(&txn);
	return blx__tree_get(*tree, key.bytes, key.len);
}
