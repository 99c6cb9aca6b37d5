/* SPDX-License-Identifier: Apache-2.0 */
/* The words that make the rows of the tables. A row begins with the type of its field, and goes on
 * with any further members of struct blx__field: {TEXT(struct x, name), DEFINED, HARMLESS}. */
#ifndef BLX_RECORD_TYPES_IMPL_H
#define BLX_RECORD_TYPES_IMPL_H

#include "store/record/table/fields.h"

#include <blixard/parse.h>
#include <stddef.h>

#define COUNT(list) (sizeof(list) / sizeof((list)[0]))

#define DAY_MS      INT64_C(86400000) /* most longer times are mistakes */
/* All JSON readers represent integers up to this exactly. Adding one cannot overflow. */
#define COUNTER_MAX (INT64_C(1) << 53)
#define AMOUNT_MAX  (INT64_C(1) << 40) /* sums of millions of amounts fit into 64 bits */

/* ---- types ---------------------------------------------------------------------- */

#define FIELD(of_, field, type_)                                                                   \
	.name = #field, .type = BLX__FIELD_##type_, .at = offsetof(of_, field)
#define SIZED(of_, field, type_) FIELD(of_, field, type_), .size = sizeof(((of_ *)0)->field)
#define LIST(of_, field, type_)                                                                    \
	FIELD(of_, field, type_), .size = sizeof(((of_ *)0)->field[0]),                            \
				  .count_at = offsetof(of_, field##_count),                        \
				  .max = COUNT(((of_ *)0)->field)

#define TEXT(of_, field)               SIZED(of_, field, TEXT)
#define RULED(of_, field, rule_)       TEXT(of_, field), .rule = (rule_)
#define ENUM(of_, field, list)         FIELD(of_, field, ENUM), .names = (list)
#define BOOL(of_, field)               FIELD(of_, field, BOOL)
#define TIME(of_, field)               FIELD(of_, field, TIME)
#define INTEGER(of_, field, low, high) FIELD(of_, field, INTEGER), .min = (low), .max = (high)
#define TEXTS(of_, field)              LIST(of_, field, TEXTS)
#define MAP(of_, field)                LIST(of_, field, MAP)
#define PORTS(of_, field)              LIST(of_, field, PORTS)
#define OBJECTS(of_, field, record)    LIST(of_, field, OBJECTS), .of = (record)
#define OBJECT(of_, field, record)     SIZED(of_, field, OBJECT), .of = (record)
#define WORDS(of_, field)                                                                          \
	SIZED(of_, field, WORDS), .count_at = offsetof(of_, field##_count), .max = BLX__WORDS_MAX
#define DICT(of_, field, rule_, high) SIZED(of_, field, DICT), .dict = (rule_), .max = (high)

/* Integers with a unit. A number without one counts ms in MS(), and is refused in DURATION(). */
#define CPUS(of_, field)     INTEGER(of_, field, 0, AMOUNT_MAX), .unit = BLX_QUANTITY_MILLICPUS
#define MIB(of_, field)      INTEGER(of_, field, 0, AMOUNT_MAX), .unit = BLX_QUANTITY_MIB
#define MS(of_, field, high) INTEGER(of_, field, 0, high), .unit = BLX_QUANTITY_MS
#define DURATION(of_, field, low, high)                                                            \
	INTEGER(of_, field, low, high), .unit = BLX_QUANTITY_DURATION
#define COUNTER(of_, field) INTEGER(of_, field, 0, COUNTER_MAX)

/* The names of enum blx_reason. */
extern const char *const blx__reason_names[];
/* The names of enum blx__result. */
extern const char *const blx__result_names[];

#define REASON(of_, field)                                                                         \
	ENUM(of_, field, blx__reason_names), .since = BLX__FORMAT_HOST_REPORTS,                    \
					     .first_added = BLX_REASON_GATE_PENDING

/* ---- properties ----------------------------------------------------------------- */

#define ALWAYS         .always = true
#define HARMLESS       .is_harmless = true
#define DEFINED(help_) .is_defined = true, .help = (help_)
/* A release has the record without the field; see table/added.h. */
#define ADDED(version) .is_added = true, .since = (version)
/* Likewise, and only its first value is allowed before that version. */
#define ADDED_ORDER(version) ADDED(version), .first_added = 1

/* ---- tables --------------------------------------------------------------------- */

#define PART(what_, of_, table)                                                                    \
	{                                                                                          \
		.what = (what_), .size = sizeof(of_), .fields = (table), .count = COUNT(table)     \
	}
#define RECORD(what_, directory, of_, table)                                                       \
	{                                                                                          \
		.what = (what_), .dir = (directory), .size = sizeof(of_),                          \
		.extra_at = offsetof(of_, extra), .fields = (table), .count = COUNT(table)         \
	}

/* workload_fields.c */
extern const struct blx__record blx__service_record;
extern const struct blx__record blx__vm_record;

#endif
