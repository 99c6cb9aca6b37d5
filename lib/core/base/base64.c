/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/base64.h"

#include "core/base/assert.h"

#include <string.h>

static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

void blx__base64_put(const void *bytes, size_t len, char *ret_text)
{
	const uint8_t *from = bytes;
	unsigned bits = 0;
	unsigned count = 0; /* of bits that are not written yet */
	size_t at = 0;
	size_t i;

	for (i = 0; i < len; i++) {
		bits = bits << 8 | from[i];
		count += 8;
		while (count >= 6) {
			count -= 6;
			ret_text[at++] = digits[bits >> count & 63];
		}
	}
	if (count > 0) {
		ret_text[at++] = digits[bits << (6 - count) & 63];
	}
	POST(at == BLX__BASE64_LEN(len));
	ret_text[at] = '\0';
}

bool blx__base64_get(const char *text, size_t len, void *ret_bytes)
{
	uint8_t *to = ret_bytes;
	unsigned bits = 0;
	unsigned count = 0;
	size_t at = 0;
	size_t i;

	for (i = 0; i < BLX__BASE64_LEN(len); i++) {
		const char *digit = text[i] != '\0' ? strchr(digits, text[i]) : NULL;

		if (digit == NULL) {
			return false;
		}
		bits = bits << 6 | (unsigned)(digit - digits);
		count += 6;
		if (count >= 8) {
			count -= 8;
			to[at++] = (uint8_t)(bits >> count);
		}
	}
	POST(at == len);
	return (bits & ((1u << count) - 1)) == 0; /* or there were several texts for the bytes */
}
