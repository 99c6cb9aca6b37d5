/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/log.h"

#include "core/base/redact.h"

#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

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

void blx__log_fields(int level, const char *component, const char *message,
	const struct blx__log_field *fields, size_t count)
{
	if (!blx__log_wanted(level)) {
		return;
	}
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
	char text[512];
	va_list args;

	if (!blx__log_wanted(level)) {
		return;
	}
	va_start(args, format);
	(void)vsnprintf(text, sizeof text, format, args);
	va_end(args);
	blx__redact_tokens(text);
	sink.cb(level, component, text, sink.data);
}
