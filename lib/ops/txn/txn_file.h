/* SPDX-License-Identifier: Apache-2.0 */
/* The text form of a transaction: one guard or operation per line. See "kv txn --help". */
#ifndef BLX_OPS_TXN_FILE_H
#define BLX_OPS_TXN_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define TXN_FAULT_SIZE 256

enum txn_kind {
	TXN_IF_ABSENT,
	TXN_IF_EXISTS,
	TXN_IF_VALUE,
	TXN_IF_REVISION,
	TXN_IF_VERSION,
	TXN_IF_FIELDS,
	TXN_IF_CHILDREN,
	TXN_IF_FEWER,
	TXN_IF_MORE,
	TXN_ALL,
	TXN_ANY,
	TXN_NONE,
	TXN_END,
	TXN_PUT,
	TXN_PUT_WHILE, /* its conditions are the next lines with of_while */
	TXN_RM,
	TXN_RM_TREE,
	TXN_GET,
	TXN_ELSE
};

struct txn_line {
	enum txn_kind kind;
	char *path;  /* owned; NULL if the kind has none */
	char *value; /* owned; NULL if the kind has none */
	size_t value_len;
	uint64_t revision;
	size_t number; /* in the text */
	bool of_while; /* a condition of a put-while, or their "end" */
};

struct txn_file {
	struct txn_line *lines; /* owned */
	size_t count;
	size_t room;
	unsigned while_depth; /* open groups in the conditions of a put-while */
};

/* Returns 0, or a code and a fault that begins with the line number. ret_file is then empty. */
int blx__txn_file_parse(
	const char *text, size_t len, struct txn_file *ret_file, char fault[TXN_FAULT_SIZE]);
void blx__txn_file_finish(struct txn_file *file);

/* Returns the first word of a line of this kind. */
const char *blx__txn_file_keyword(enum txn_kind kind);

#endif
