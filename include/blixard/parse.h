/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads values as people type them: durations, sizes, CPUs, booleans, names, lists and label
 * selectors. The command reads its options, files and settings with these functions, so a program
 * that uses them accepts the same spellings. docs/reference/limits.md lists the spellings.
 *
 * Blanks around a value are ignored. The locale has no effect. The message about an invalid value
 * begins with the value in quotes, so put the name of the option, or the file and line, before it.
 *
 * ret_warning receives a line for people if the value is valid but is probably not what they meant,
 * and otherwise the empty string. It also begins with the value. ret_warning may be NULL.
 */
#ifndef BLIXARD_PARSE_H
#define BLIXARD_PARSE_H

#include <blixard/error.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* What a number counts. A number without a unit is taken as it is, in the unit named here. */
enum blx_quantity {
	BLX_QUANTITY_COUNT = 0,     /* a whole number, which takes no unit */
	BLX_QUANTITY_MS = 1,        /* milliseconds: "1h30m", "7d", "1.5s", "5min", "250" */
	BLX_QUANTITY_DURATION = 2,  /* milliseconds too, but only 0 may lack a unit */
	BLX_QUANTITY_BYTES = 3,     /* bytes: "64K", "1.5GiB". M, MB, Mi and MiB are all 2^20 */
	BLX_QUANTITY_MIB = 4,       /* MiB: the spellings of bytes */
	BLX_QUANTITY_MILLICPUS = 5, /* thousandths of a CPU: "500m", "0.5", "2.0", "2cpu", "500" */
	BLX_QUANTITY_RATE = 6       /* bytes a second: "10MiB/s", "10M" */
};

#define BLX_QUANTITY_SIZE 32 /* of a formatted quantity, including the NUL */

/*
 * Parses a quantity of that kind, an enum blx_quantity. min and max are its bounds, and
 * *ret_value is its value, all in the unit of the kind.
 *
 * A fraction of that unit is rounded up. BLX_EINVAL: the text is not such a quantity, is out of
 * bounds, or is more than zero and less than one unit.
 */
BLX_API int blx_parse_quantity(const char *text, int kind, uint64_t min, uint64_t max,
	uint64_t *ret_value, char ret_warning[BLX_ERROR_MESSAGE_SIZE], blx_error *error);

/* Formats a value in the unit of its kind, an enum blx_quantity, such as "1h30m", "1.5GiB" or
 * "500m". blx_parse_quantity() reads the result as the same value, without a warning. BLX_EINVAL:
 * the kind is unknown. */
BLX_API int blx_format_quantity(uint64_t value, int kind, char ret_text[BLX_QUANTITY_SIZE]);

/* Parses a boolean in any case. *ret_value is 1 for true, yes, on, 1, t and y, and 0 for false, no,
 * off, 0, f and n. */
BLX_API int blx_parse_bool(const char *text, int *ret_value, blx_error *error);

/* Finds the text in names, a list that is terminated by NULL, and sets *ret_index to its position
 * from 0. Case and the separators "-", "_", "." and " " do not count: "rolling-back" is
 * "RollingBack". BLX_EINVAL: the message suggests the nearest name, or lists them. */
BLX_API int blx_parse_name(
	const char *text, const char *const *names, size_t *ret_index, blx_error *error);

/* Splits a list such as "a, b c" at commas and blanks, into a JSON list of strings. Quotes keep an
 * item whole, and the list may be in square brackets. The empty text is the empty list. Free
 * *ret_json with blx_free(). BLX_EINVAL: an item is empty or is not UTF-8. */
BLX_API int blx_parse_list(const char *text, char **ret_json, blx_error *error);

/*
 * Parses a label selector as Kubernetes writes it, such as "disk in (ssd, nvme), rack != r1, gpu,
 * !old", into a JSON list of constraints (record.h). Free *ret_json with blx_free().
 *
 * After a single "=", plain words are further values: "disk=ssd,nvme" is "disk in (ssd, nvme)".
 */
BLX_API int blx_parse_selector(const char *text, char **ret_json, blx_error *error);

/*
 * Parses the value of a field of a record into the JSON that the record has for it, as for
 * blx_record_set_json(). kind is an enum blx_record_kind or blx_definition_kind. For example,
 * "1.5GiB" for "memory" gives 1536, and "running" for "wanted" gives "Running". Free *ret_json with
 * blx_free().
 *
 * field may name a field of the items of a list, such as "constraints.values" or "networks.mac".
 * "labels" takes "a=1, b=2". "command" and lists of objects take JSON. The checks that need the
 * whole record, or the length of a string, follow when the field is set.
 *
 * BLX_ENOENT: there is no such field, and the name may be the program's own. If it is that of a
 * field with one typing error, the code is BLX_EINVAL. The message suggests the nearest field.
 */
BLX_API int blx_parse_field(int kind, const char *field, const char *text, char **ret_json,
	char ret_warning[BLX_ERROR_MESSAGE_SIZE], blx_error *error);

/*
 * Parses the value of a setting into the form to store below /:config, which the members of all
 * releases read. For example, "1h30m" gives "90m", "1GiB" gives "1073741824", and "on" gives "1".
 * A value that has such a form stays as it is. Free *ret_value with blx_free().
 *
 * BLX_ENOENT: there is no such setting, and the name is free for other uses. If the name is
 * reserved, or is that of a setting with one typing error, the code is BLX_EINVAL.
 */
BLX_API int blx_parse_setting(const char *name, const char *text, char **ret_value,
	char ret_warning[BLX_ERROR_MESSAGE_SIZE], blx_error *error);

#ifdef __cplusplus
}
#endif

#endif
