/* SPDX-License-Identifier: Apache-2.0 */
/* Bytes as text: base64url without padding (RFC 4648, 5). Each sequence of bytes has exactly one
 * text. Pure. */
#ifndef BLX_BASE_BASE64_H
#define BLX_BASE_BASE64_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The length of the text for this number of bytes, without the NUL. */
#define BLX__BASE64_LEN(bytes) (((bytes)*4 + 2) / 3)

/* ret_text has space for the text and a NUL. */
void blx__base64_put(const void *bytes, size_t len, char *ret_text);

/* Reads the text of len bytes, and stops behind it. Returns false if it is not one. */
bool blx__base64_get(const char *text, size_t len, void *ret_bytes);

#endif
