/* SPDX-License-Identifier: Apache-2.0 */
/* The macros that make the rows of the tables in types.c, one for each type of field. */
#ifndef BLX_RECORD_TYPES_IMPL_H
#define BLX_RECORD_TYPES_IMPL_H

#include "store/record/table/fields.h"

#include <stddef.h>

#define COUNT(list) (sizeof(list) / sizeof((list)[0]))

#define TEXT(of_, field)                                                                           \
	{                                                                                          \
		.name = #field, .type = BLX__FIELD_TEXT, .at = offsetof(of_, field),               \
		.size = sizeof(((of_ *)0)->field)                                                  \
	}
#define TEXT_ALWAYS(of_, field)                                                                    \
	{                                                                                          \
		.name = #field, .type = BLX__FIELD_TEXT, .at = offsetof(of_, field),               \
		.size = sizeof(((of_ *)0)->field), .always = true                                  \
	}
#define RULED(of_, field, rule_)                                                                   \
	{                                                                                          \
		.name = #field, .type = BLX__FIELD_TEXT, .at = offsetof(of_, field),               \
		.size = sizeof(((of_ *)0)->field), .rule = (rule_)                                 \
	}
#define UNIT(of_, field)    RULED(of_, field, &blx__rule_unit)
#define MANAGER(of_, field) RULED(of_, field, &blx__rule_service_manager)
#define PIN(of_, field)     RULED(of_, field, &blx__rule_pin)
#define ENUM(of_, field, list, shown)                                                              \
	{                                                                                          \
		.name = #field, .type = BLX__FIELD_ENUM, .at = offsetof(of_, field),               \
		.names = (list), .always = (shown)                                                 \
	}
#define BOOL(of_, field)                                                                           \
	{                                                                                          \
		.name = #field, .type = BLX__FIELD_BOOL, .at = offsetof(of_, field)                \
	}
#define INTEGER(of_, field, low, high)                                                             \
	{                                                                                          \
		.name = #field, .type = BLX__FIELD_INTEGER, .at = offsetof(of_, field),            \
		.min = (low), .max = (high)                                                        \
	}
#define ADDED(of_, field, type_, high, version)                                                    \
	{                                                                                          \
		.name = #field, .type = (type_), .at = offsetof(of_, field), .max = (high),        \
		.size = sizeof(((of_ *)0)->field), .is_added = true, .since = (version)            \
	}
#define ADDED_ENUM(of_, field, list, version)                                                      \
	{                                                                                          \
		.name = #field, .type = BLX__FIELD_ENUM, .at = offsetof(of_, field),               \
		.names = (list), .is_added = true, .since = (version), .first_added = 1            \
	}
#define ADDED_ORDER(of_, field, version)                                                           \
	{                                                                                          \
		.name = #field, .type = BLX__FIELD_BOOL, .at = offsetof(of_, field),               \
		.is_added = true, .since = (version), .first_added = 1                             \
	}
#define TIME(of_, field)                                                                           \
	{                                                                                          \
		.name = #field, .type = BLX__FIELD_TIME, .at = offsetof(of_, field)                \
	}
#define TEXTS(of_, field)                                                                          \
	{                                                                                          \
		.name = #field, .type = BLX__FIELD_TEXTS, .at = offsetof(of_, field),              \
		.size = sizeof(((of_ *)0)->field[0]), .count_at = offsetof(of_, field##_count),    \
		.max = COUNT(((of_ *)0)->field)                                                    \
	}
#define MAP(of_, field)                                                                            \
	{                                                                                          \
		.name = #field, .type = BLX__FIELD_MAP, .at = offsetof(of_, field),                \
		.size = sizeof(struct blx__label), .count_at = offsetof(of_, field##_count),       \
		.max = COUNT(((of_ *)0)->field)                                                    \
	}
#define OBJECTS(of_, field, record_)                                                               \
	{                                                                                          \
		.name = #field, .type = BLX__FIELD_OBJECTS, .at = offsetof(of_, field),            \
		.size = sizeof(((of_ *)0)->field[0]), .count_at = offsetof(of_, field##_count),    \
		.max = COUNT(((of_ *)0)->field), .of = (record_)                                   \
	}
#define RECORD(what_, directory, of_, table)                                                       \
	{                                                                                          \
		.what = (what_), .dir = (directory), .size = sizeof(of_),                          \
		.extra_at = offsetof(of_, extra), .fields = (table), .count = COUNT(table)         \
	}

#endif
