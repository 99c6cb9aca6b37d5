/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/blackbox/blackbox_line.h"

#include "core/base/clock.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#define BEGINNING "{\"number\":"

/* A larger number is damage. Counting on from it could overflow. */
#define NUMBER_MAX (UINT64_C(1) << 53)

static json_int_t clock_us(clockid_t clock)
{
	return blx__read_clock_ns(clock) / 1000;
}

/* A message may have any bytes, and may be cut anywhere. */
static json_t *ascii_of(const char *text, size_t len)
{
	char copy[BLACKBOX_SLOT_SIZE];
	size_t i;

	for (i = 0; i < len && i < sizeof copy; i++) {
		copy[i] = text[i] >= ' ' && text[i] <= '~' ? text[i] : '?';
	}
	return json_stringn(copy, i);
}

static void add_field(json_t *event, const blx_log_field *field)
{
	static const char *const names[][2] = {{"BLX_EVENT", "event"}, {"BLX_MEMBER", "member"},
		{"BLX_PEER", "peer"}, {"BLX_SERVICE", "service"}, {"BLX_REQUEST", "request"},
		{"BLX_CODE", "code"}, {"BLX_STEP", "step"}};
	size_t i;

	if (strcmp(field->name, "BLX_TERM") == 0) {
		(void)json_object_set_new(
			event, "term", json_integer(strtoll(field->value, NULL, 10)));
	}
	for (i = 0; i < sizeof names / sizeof names[0]; i++) {
		if (strcmp(field->name, names[i][0]) == 0) {
			(void)json_object_set_new(
				event, names[i][1], ascii_of(field->value, strlen(field->value)));
		}
	}
}

/* Returns the length of the line; 0: nothing of the message fits, or out of memory. */
static size_t dump(json_t *event, const char *message, char slot[BLACKBOX_SLOT_SIZE])
{
	size_t kept = strnlen(message, BLACKBOX_SLOT_SIZE);

	while (kept > 0 && json_object_set_new(event, "text", ascii_of(message, kept)) == 0) {
		size_t len = json_dumpb(event, slot, BLACKBOX_SLOT_SIZE, JSON_COMPACT);

		if (len < BLACKBOX_SLOT_SIZE) {
			return len;
		}
		kept = kept * 7 / 8;
	}
	return 0;
}

bool blx__blackbox_line_put(char slot[BLACKBOX_SLOT_SIZE], uint64_t number, int level,
	const char *message, const blx_log_field *fields, size_t count)
{
	json_t *event = json_pack("{s:I, s:I, s:I, s:s}", "number", (json_int_t)number, "time_us",
		clock_us(CLOCK_REALTIME), "monotonic_us", clock_us(CLOCK_MONOTONIC), "level",
		level == BLX_LOG_ERROR  ? "error"
		: level == BLX_LOG_WARN ? "warn"
					: "info");
	size_t len;
	size_t i;

	for (i = 0; i < count; i++) {
		add_field(event, &fields[i]);
	}
	len = dump(event, message, slot);
	json_decref(event);
	memset(slot + len, ' ', BLACKBOX_SLOT_SIZE - len);
	slot[BLACKBOX_SLOT_SIZE - 1] = '\n';
	return len > 0;
}

uint64_t blx__blackbox_line_number(const char slot[BLACKBOX_SLOT_SIZE])
{
	char digits[24] = "";
	uint64_t number;

	if (memcmp(slot, BEGINNING, strlen(BEGINNING)) != 0 ||
		slot[BLACKBOX_SLOT_SIZE - 1] != '\n' ||
		memchr(slot, '\0', BLACKBOX_SLOT_SIZE) != NULL) {
		return 0;
	}
	memcpy(digits, slot + strlen(BEGINNING), sizeof digits - 1);
	number = strtoull(digits, NULL, 10);
	return number < NUMBER_MAX ? number : 0;
}
