/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/log.h"

#include "core/base/redact.h"

#include <blixard/text.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#define SHOWN_SIZE 768

static struct {
	blx__log_cb cb;
	blx__log_fields_cb fields_cb;
	int level_max;
	void *data;
} sink;

void blx__log_set(blx__log_cb cb, int level_max, void *data)
{
	sink.cb = cb;
	sink.level_max = level_max;
	sink.data = data;
}

void blx__log_fields_set(blx__log_fields_cb cb)
{
	sink.fields_cb = cb;
}

/* Messages quote names and values from anywhere. None may forge a line or steer a terminal. */
static const char *shown_of(const char *message, char ret_shown[SHOWN_SIZE])
{
	size_t len = strlen(message);

	while (len > 0 && message[len - 1] == '\n') {
		len--;
	}
	(void)blx_text_escape(message, len, ret_shown, SHOWN_SIZE);
	return ret_shown;
}

void blx__log_fields(int level, const char *component, const char *message,
	const struct blx__log_field *fields, size_t count)
{
	char shown[SHOWN_SIZE];

	if (!blx__log_wanted(level)) {
		return;
	}
	message = shown_of(message, shown);
	if (sink.fields_cb != NULL) {
		sink.fields_cb(level, component, message, fields, count, sink.data);
	} else {
		sink.cb(level, component, message, sink.data);
	}
}

bool blx__log_wanted(int level)
{
	return sink.cb != NULL && level <= sink.level_max;
}

void blx__log_write(int level, const char *component, const char *format, ...)
{
	char shown[SHOWN_SIZE];
	char text[512];
	va_list args;

	if (!blx__log_wanted(level)) {
		return;
	}
	va_start(args, format);
	(void)vsnprintf(text, sizeof text, format, args);
	va_end(args);
	blx__redact_tokens(text);
	sink.cb(level, component, shown_of(text, shown), sink.data);
}
