/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the plan of a recovery, which is text for people. */
#ifndef BLX_OFFLINE_SAY_H
#define BLX_OFFLINE_SAY_H

#include "core/base/buf.h"

/* Appends the text, without a NUL. Cuts it off after some lines. */
__attribute__((format(printf, 2, 3))) void blx__say(struct blx__buf *buf, const char *format, ...);

#endif
