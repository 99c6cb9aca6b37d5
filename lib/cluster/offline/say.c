/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/offline/say.h"

#include <stdarg.h>
#include <stdio.h>

void blx__say(struct blx__buf *buf, const char *format, ...)
{
	char line[1024];
	va_list args;
	int len;

	va_start(args, format);
	len = vsnprintf(line, sizeof line, format, args);
	va_end(args);
	if (len > 0) {
		blx__buf_append(
			buf, line, (size_t)len < sizeof line ? (size_t)len : sizeof line - 1);
	}
}
