/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes SQL queries: the request, and the answer with its columns and rows. Pure. */
#ifndef BLX_REQUEST_QUERY_H
#define BLX_REQUEST_QUERY_H

#include "core/base/buf.h"
#include "core/base/fresh.h"
#include "core/base/codec.h"

#include <blixard/sql.h>
#include <blixard/store.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Maximum number of columns of an answer. */
#define BLX__QUERY_COLUMNS_MAX 64

/* The limit for a text or blob that a statement makes: the largest value of the store, and a
 * little more. */
#define BLX__QUERY_LENGTH_MAX (BLX_VALUE_LEN_MAX + 64 * 1024)

/* A request. All borrowed. */
struct blx__query {
	struct blx__fresh fresh;
	const char *sql; /* not terminated */
	size_t sql_len;
	uint32_t params_count;
	struct {
		const char *text; /* NULL: the SQL value NULL */
		size_t len;
	} params[BLX_SQL_PARAMS_MAX];
};
void blx__query_put(struct blx__buf *buf, const struct blx__query *query);
int blx__query_get(const void *data, size_t len, struct blx__query *ret_query);

/* The head of an answer. The names of the columns, each with its NUL, and the rows follow. */
struct blx__query_head {
	uint64_t revision;
	uint64_t age_ms; /* set by the caller */
	uint32_t columns;
	uint32_t rows;
};
void blx__query_head_put(struct blx__buf *buf, const struct blx__query_head *head);
int blx__query_head_get(struct blx__reader *reader, struct blx__query_head *ret_head);

/* One value of a row, borrowed. */
struct blx__query_value {
	uint8_t type; /* enum blx_sql_type */
	int64_t integer;
	double real;
	const uint8_t *bytes; /* a text is followed by a NUL that len does not count */
	size_t len;
};
int blx__query_value_get(struct blx__reader *reader, struct blx__query_value *ret_value);

#endif
