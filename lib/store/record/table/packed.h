/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A record in one allocation, with only the bytes that its fields use. The struct of a service has
 * over 30 KB, and jansson's tree takes longer to build than the record takes to decode. A packed
 * record never changes. Like its JSON, it has times in whole milliseconds. Pure.
 */
#ifndef BLX_RECORD_PACKED_H
#define BLX_RECORD_PACKED_H

#include "store/record/table/fields.h"

struct blx__packed;

/* The value of a field of the type BLX__FIELD_TIME. */
struct blx__packed_time {
	int64_t ns;
	char string[BLX__TIME_SIZE];
};

/* Packs a struct that blx__record_write() accepts. NULL: out of memory. */
struct blx__packed *blx__packed_create(const struct blx__record *table, const void *from);
void blx__packed_destroy(struct blx__packed *packed);

/* Returns the value as the struct has it, and the number of items of a list. NULL: the record's
 * JSON leaves the field out, or has it among the unknown ones. */
const void *blx__packed_value(
	const struct blx__packed *packed, const struct blx__field *field, size_t *ret_count);

/* Returns the unknown fields as a borrowed object; NULL: there are none. */
json_t *blx__packed_unknown(const struct blx__packed *packed);

/* Fills the record's struct, which then owns its "extra". BLX_ENOMEM. */
int blx__packed_read(const struct blx__packed *packed, void *to);

/* Returns as JSON a field for which blx__packed_value() has a value. NULL: out of memory. */
json_t *blx__packed_write_field(const struct blx__packed *packed, const struct blx__field *field);

/* As blx__record_write(). NULL: out of memory. */
json_t *blx__packed_write(const struct blx__packed *packed);

#endif
