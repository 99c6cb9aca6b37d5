/* SPDX-License-Identifier: Apache-2.0 */
/* An entry of the journal, as "journalctl -o json" prints it. The command includes this, too. */
#ifndef BLX_OPS_BASE_ENTRY_H
#define BLX_OPS_BASE_ENTRY_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>

/* Returns "" for a field that is absent or no plain text. */
static inline const char *blx__entry_field(const json_t *entry, const char *name)
{
	const char *text = json_string_value(json_object_get(entry, name));

	return text != NULL ? text : "";
}

/* Returns its time in microseconds since 1970, by the clock of its host. 0: it has none. */
static inline int64_t blx__entry_us(const json_t *entry)
{
	return strtoll(blx__entry_field(entry, "__REALTIME_TIMESTAMP"), NULL, 10);
}

/* systemd logs each start and stop, and complains of the missing file of a transient unit that has
 * ended. What it says about a failure has an id, and is at least a notice. */
static inline bool blx__entry_is_routine(const json_t *entry)
{
	return strcmp(blx__entry_field(entry, "_PID"), "1") == 0 &&
	       (json_object_get(entry, "MESSAGE_ID") == NULL ||
		       strtol(blx__entry_field(entry, "PRIORITY"), NULL, 10) > LOG_NOTICE);
}

/* Copies at most size bytes of its message, without a NUL, and returns their number. journalctl has
 * a message that is no plain text as a list of bytes, and a long one as null: that gives if_long.
 */
static inline size_t blx__entry_message(
	const json_t *entry, const char *if_long, char *ret_bytes, size_t size)
{
	const json_t *message = json_object_get(entry, "MESSAGE");
	const char *text = json_is_null(message) ? if_long : blx__entry_field(entry, "MESSAGE");
	size_t len = strnlen(text, size);

	memcpy(ret_bytes, text, len);
	for (size_t i = 0; i < json_array_size(message) && len < size; i++) {
		ret_bytes[len++] = (char)json_integer_value(json_array_get(message, i));
	}
	return len;
}

#endif
