/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Converts the old structs of records to JSON and back, by a table for each struct. libblixard
 * checks the values; this code checks only that they fit the struct.
 */
#ifndef BLX_COMPAT_FIELDS_H
#define BLX_COMPAT_FIELDS_H

#include "base.h"

#include <jansson.h>
#include <stdbool.h>

enum blx__compat_type {
	BLX__COMPAT_TEXT,    /* char[size] */
	BLX__COMPAT_ENUM,    /* int */
	BLX__COMPAT_BOOL,    /* int */
	BLX__COMPAT_INTEGER, /* int64_t */
	BLX__COMPAT_TIME,    /* int64_t, ns since 1970 */
	BLX__COMPAT_TEXTS,   /* this and the next two: up to max items of size, and their count */
	BLX__COMPAT_LABELS,
	BLX__COMPAT_OBJECTS
};

struct blx__compat_field {
	const char *name; /* NULL ends a table */
	enum blx__compat_type type;
	size_t at;
	size_t size;
	size_t count_at;
	size_t max;
	const char *const *names;           /* of an enum, by value; ends with NULL */
	const struct blx__compat_field *of; /* the fields of each object */
	bool always;                        /* is written even if it has its default */
};

struct blx__compat_kind {
	const char *dir; /* "/:nodes" */
	size_t size;
	size_t extra_at;
	const struct blx__compat_field *fields;
};

extern const struct blx__compat_kind blx__compat_kinds[BLX_COMPAT_RECORD_KINDS];
extern const struct blx__compat_field blx__compat_constraint_fields[];

/* Returns the field whose name is the first len bytes of name, or NULL. */
const struct blx__compat_field *blx__compat_field_find(
	const struct blx__compat_field *fields, const char *name, size_t len);

/* Return the name of an enum's value, or NULL; and the value of a name, or -1. */
const char *blx__compat_enum_name(const struct blx__compat_field *field, int value);
int blx__compat_enum_value(const struct blx__compat_field *field, const char *name);

/* Adds one field of the struct to the object. BLX_EINVAL. */
int blx__compat_field_encode(
	const struct blx__compat_field *field, const void *from, json_t *object, blx_error *error);

/* Returns a new object with the fields that differ from their defaults. BLX_EINVAL. */
int blx__compat_struct_encode(const struct blx__compat_field *fields, const void *from,
	json_t **ret_object, blx_error *error);

/* Moves the known fields from the object to the zeroed struct. The object is the JSON of the
 * record. BLX_EVERSION: a value does not fit. */
int blx__compat_struct_decode(const struct blx__compat_field *fields, const blx_record *record,
	json_t *object, void *to, blx_error *error);

/* Returns the compact text, for blx_free(). BLX_ENOMEM. */
int blx__compat_json_text(const json_t *json, char **ret_text, blx_error *error);

#endif
