/* SPDX-License-Identifier: Apache-2.0 */
/* Fits a message into a buffer without losing its end, which has the cause and the remedy. */
#ifndef BLX_BASE_SHORTEN_H
#define BLX_BASE_SHORTEN_H

#include <stddef.h>

/* Copies the message. If it is too long, the longest paths lose their middle, as in
 * "/srv/...ots/12.db". A path is a word with a slash. The end of the message is cut only if that is
 * not enough. Never cuts within a character of UTF-8. */
void blx__shorten(const char *message, char *ret_text, size_t size);

#endif
