/* SPDX-License-Identifier: Apache-2.0 */
/* Times as text in UTC, such as "2026-11-25T15:04:05.678Z". The command includes this, too. */
#ifndef BLX_OPS_BASE_UTC_H
#define BLX_OPS_BASE_UTC_H

#include <stdint.h>
#include <stdio.h>
#include <time.h>

#define UTC_SIZE 40

static inline int64_t blx__utc_now_ms(void)
{
	struct timespec now;

	(void)clock_gettime(CLOCK_REALTIME, &now);
	return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* time_ms: since 1970. Returns ret_text. */
static inline const char *blx__utc_text(int64_t time_ms, char ret_text[UTC_SIZE])
{
	time_t seconds = (time_t)(time_ms / 1000);
	struct tm tm;
	size_t len;

	(void)gmtime_r(&seconds, &tm);
	len = strftime(ret_text, UTC_SIZE, "%Y-%m-%dT%H:%M:%S", &tm);
	(void)snprintf(ret_text + len, UTC_SIZE - len, ".%03dZ", (int)(time_ms % 1000));
	return ret_text;
}

#endif
