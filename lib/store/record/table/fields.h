/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Describes records by tables. A row has all that is known of a field: its name, its place in the
 * struct, its type, unit, default and limits, the right that it needs, and whether an operator
 * defines it. There is one table per record, and all reading, writing, parsing and comparing is
 * driven by it. Pure.
 */
#ifndef BLX_RECORD_FIELDS_H
#define BLX_RECORD_FIELDS_H

#include "core/base/error.h"
#include "store/record/table/names.h"

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum blx__field_type {
	BLX__FIELD_TEXT,    /* char[size]; must satisfy rule, if set */
	BLX__FIELD_ENUM,    /* int; an index into names */
	BLX__FIELD_BOOL,    /* int */
	BLX__FIELD_INTEGER, /* int64_t, from min to max */
	BLX__FIELD_TIME,    /* int64_t, ns */
	BLX__FIELD_TEXTS,   /* char[][size]; size_t count at count_at, at most max */
	BLX__FIELD_WORDS,   /* char[size], as in words.h; count as for TEXTS */
	BLX__FIELD_MAP,     /* struct blx__label[]; count as for TEXTS; a JSON object */
	BLX__FIELD_DICT,    /* char[size], as in table/dict.h; at most max entries */
	BLX__FIELD_OBJECTS, /* structs of size bytes, described by of; count as for TEXTS */
	BLX__FIELD_OBJECT,  /* one such struct; zeroed by default */
	BLX__FIELD_PORTS    /* struct blx__port[]; count as for TEXTS; a JSON object */
};

struct blx__dict_rule;
struct blx__record;

struct blx__field {
	const char *name;
	enum blx__field_type type;
	size_t at;
	size_t size;
	size_t count_at;
	int64_t min;
	int64_t max;
	/* The text of each value; ends with NULL. Of an integer: words that it takes too. */
	const char *const *names;
	const struct blx__record *of;
	const struct blx__text_rule *rule;
	const struct blx__dict_rule *dict;
	bool always; /* written even if it has its default */
	/* An earlier version keeps this field as an unknown one, with any value. So a value that is
	 * not valid counts as an unknown field here too, or replicas would differ. */
	bool is_added;
	/* The cluster version that has added the field, or the names of an enum from first_added
	 * on. 0: all versions have it. See table/added.h. */
	uint32_t since;
	size_t first_added; /* of a boolean, 1: true is refused before that version */

	/* It makes no host run anything, so its change does not take the right "svc". Replicas
	 * decide by this, so it must not change once a release has the field. */
	bool is_harmless;

	/* In a definition; see table/defined.h. */
	bool is_defined;    /* an operator chooses it. Members of its objects need not say so */
	bool is_first;      /* it says what runs, so it precedes the others */
	bool is_kept;       /* a definition without it leaves it as it is */
	bool is_not_of_job; /* of a service: that of a job cannot have it */
	int64_t initial;    /* the default of an integer or a boolean */

	/* As people type it; see table/field_text.h. */
	int unit;                   /* of an integer: enum blx_quantity */
	const char *const *choices; /* of an enum: the names that they may give; NULL: all */
	bool is_parsed;             /* a string or an object that has other spellings, too */
	/* Only the omission of the field gives its default, which stands for "not set". So an empty
	 * string is refused, and so is the least value of an integer. */
	bool is_omitted;
	const char *pairs;   /* of a parsed object: examples of its spelling KEY=VALUE,... */
	const char *leading; /* of such an object: the key that may be omitted before a path */
	const char *option;  /* of the verbs; NULL: its name, with "-" for "_" */
	const char *example; /* of a mapping, in YAML */
	const char *help;    /* for editors */
};

struct blx__record {
	const char *what; /* for messages, such as "a node" */
	const char *dir;  /* ":nodes"; NULL: only a part of other records */
	size_t size;
	size_t extra_at; /* offset of a char * for unknown fields; 0: these are an error */
	const struct blx__field *fields;
	size_t count;
};

/* Returns the table for a value of enum blx_record_kind; NULL: no such kind. */
const struct blx__record *blx__record_of(int kind);

/* Returns the kind of the record stored at the key, and sets its name, borrowed from the
 * key. -1: not the key of a record. */
int blx__record_kind_of_key(
	const uint8_t *key, size_t key_len, const uint8_t **ret_name, size_t *ret_len);

const struct blx__field *blx__field_find(const struct blx__record *record, const char *name);

/* Returns the value of an enum field that has this name; -1: none, or name is NULL. */
int blx__field_enum(const struct blx__field *field, const char *name);

/* Reads one field into a zeroed struct. After a failure the field has any value. */
int blx__field_read(const struct blx__record *record, const struct blx__field *field,
	const json_t *json, void *base);

/* Reads a record into the struct. Zeroes the struct first, and again on failure. BLX_EINVAL,
 * with the field; BLX_ENOMEM. */
int blx__record_read(
	const struct blx__record *record, const json_t *root, void *to, blx_error *error);
int blx__record_decode(
	const struct blx__record *record, const void *text, size_t len, void *to, blx_error *error);

/* Reading takes an invalid value of an added field for an unknown field. These refuse one instead,
 * for input that is meant for this version: a field by its name, or all fields of root. They pass
 * other fields. BLX_EINVAL. */
int blx__field_check_added(
	const struct blx__record *record, const char *name, const json_t *value, blx_error *error);
int blx__record_check_added(const struct blx__record *record, const json_t *root, blx_error *error);

/* Returns the record as JSON. Omits fields that have their default, unless always is set.
 * NULL: failed; see error. */
json_t *blx__record_write(const struct blx__record *record, const void *from, blx_error *error);

/* Like blx__record_write(), as compact text. Free it with blx__free(). */
char *blx__record_encode(const struct blx__record *record, const void *from, blx_error *error);

/* Like blx__record_write(), but with all fields. */
json_t *blx__record_write_whole(
	const struct blx__record *record, const void *from, blx_error *error);

/* Checks that a field set by a program is valid, so that the record can be read again.
 * BLX_EINVAL. */
int blx__field_check(const struct blx__record *record, const struct blx__field *field,
	const void *base, blx_error *error);

/* Returns one field, which must be valid, as JSON; NULL: out of memory. */
json_t *blx__field_write(const struct blx__field *field, const void *from);

/* ---- time.c ---- */

#define BLX__TIME_SIZE 40

/* Formats a time like "2026-11-25T15:04:05.678Z"; 0 gives an empty text. */
void blx__time_format(int64_t ns, char ret_text[BLX__TIME_SIZE]);
bool blx__time_parse(const char *text, int64_t *ret_ns);

#endif
