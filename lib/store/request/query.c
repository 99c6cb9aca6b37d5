/* SPDX-License-Identifier: Apache-2.0 */
#include "store/request/query.h"

#include "core/base/assert.h"
#include "core/base/error.h"

#include <string.h>

void blx__query_put(struct blx__buf *buf, const struct blx__query *query)
{
	uint32_t i;

	PRE(query->params_count <= BLX_SQL_PARAMS_MAX);

	blx__fresh_put(buf, &query->fresh);
	blx__put_bytes(buf, query->sql, query->sql_len);
	blx__put_varint(buf, query->params_count);
	for (i = 0; i < query->params_count; i++) {
		blx__put_u8(buf, query->params[i].text != NULL);
		blx__put_bytes(buf, query->params[i].text, query->params[i].len);
	}
}

int blx__query_get(const void *data, size_t len, struct blx__query *ret_query)
{
	struct blx__reader reader = blx__reader_of(data, len);
	uint64_t count;
	uint32_t i;

	*ret_query = (struct blx__query){.fresh = blx__fresh_get(&reader)};
	ret_query->sql =
		(const char *)blx__get_bytes(&reader, BLX_SQL_TEXT_MAX, &ret_query->sql_len);
	count = blx__get_varint(&reader);
	if (count > BLX_SQL_PARAMS_MAX) {
		return BLX_EPROTO;
	}
	ret_query->params_count = (uint32_t)count;
	for (i = 0; i < count; i++) {
		bool there = blx__get_bool(&reader);
		const uint8_t *text =
			blx__get_bytes(&reader, BLX_SQL_PARAMS_LEN_MAX, &ret_query->params[i].len);

		if (!there && ret_query->params[i].len > 0) {
			return BLX_EPROTO;
		}
		ret_query->params[i].text = there ? (const char *)text : NULL;
	}
	return blx__reader_done(&reader) ? 0 : BLX_EPROTO;
}

void blx__query_head_put(struct blx__buf *buf, const struct blx__query_head *head)
{
	blx__put_u64(buf, head->revision);
	blx__put_u64(buf, head->age_ms);
	blx__put_u32(buf, head->columns);
	blx__put_u32(buf, head->rows);
}

int blx__query_head_get(struct blx__reader *reader, struct blx__query_head *ret_head)
{
	struct blx__query_head head = {.revision = blx__get_u64(reader)};

	head.age_ms = blx__get_u64(reader);
	head.columns = blx__get_u32(reader);
	head.rows = blx__get_u32(reader);
	if (!blx__reader_ok(reader) || head.columns > BLX__QUERY_COLUMNS_MAX) {
		return BLX_EPROTO;
	}
	*ret_head = head;
	return 0;
}

int blx__query_value_get(struct blx__reader *reader, struct blx__query_value *ret_value)
{
	struct blx__query_value value = {.type = blx__get_u8(reader)};
	uint64_t bits;

	switch (value.type) {
	case BLX_SQL_INTEGER:
		value.integer = (int64_t)blx__get_u64(reader);
		break;
	case BLX_SQL_REAL:
		bits = blx__get_u64(reader);
		memcpy(&value.real, &bits, sizeof bits);
		break;
	case BLX_SQL_TEXT:
	case BLX_SQL_BLOB:
		value.bytes = blx__get_bytes(reader, BLX__QUERY_LENGTH_MAX, &value.len);
		if (value.type == BLX_SQL_TEXT && blx__get_u8(reader) != 0) {
			return BLX_EPROTO;
		}
		break;
	case BLX_SQL_NULL:
		break;
	default:
		return BLX_EPROTO;
	}
	if (!blx__reader_ok(reader)) {
		return BLX_EPROTO;
	}
	*ret_value = value;
	return 0;
}
