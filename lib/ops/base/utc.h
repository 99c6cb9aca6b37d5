/* SPDX-License-Identifier: Apache-2.0 */
/* Times as text in UTC, such as "2026-11-25T15:04:05.678Z". */
#ifndef BLX_OPS_BASE_UTC_H
#define BLX_OPS_BASE_UTC_H

#include <stdint.h>

#define UTC_SIZE 40

int64_t blx__utc_now_ms(void);

/* time_ms: since 1970. Returns ret_text. */
const char *blx__utc_text(int64_t time_ms, char ret_text[UTC_SIZE]);

#endif
