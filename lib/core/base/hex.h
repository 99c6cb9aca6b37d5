/* SPDX-License-Identifier: Apache-2.0 */
/* Bytes as hexadecimal digits, in lower case. */
#ifndef BLX_BASE_HEX_H
#define BLX_BASE_HEX_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Returns the value of a digit in lower case, or -1. */
static inline int blx__hex_digit(char c)
{
	return c >= '0' && c <= '9' ? c - '0' : c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

static inline int blx__hex_digit_any_case(char c)
{
	return c >= 'A' && c <= 'F' ? c - 'A' + 10 : blx__hex_digit(c);
}

/* Writes 2 * len digits and a NUL. */
static inline void blx__hex_encode(const uint8_t *bytes, size_t len, char *ret_digits)
{
	for (size_t i = 0; i < 2 * len; i++) {
		ret_digits[i] =
			"0123456789abcdef"[i % 2 == 0 ? bytes[i / 2] >> 4 : bytes[i / 2] & 15];
	}
	ret_digits[2 * len] = '\0';
}

/* Decodes the first 2 * len digits. Stops at a byte that is no digit, such as the NUL, and then
 * returns false; some of ret_bytes may have been written. */
static inline bool blx__hex_decode(const char *digits, uint8_t *ret_bytes, size_t len)
{
	for (size_t i = 0; i < len; i++) {
		int high = blx__hex_digit(digits[2 * i]);
		int low = high >= 0 ? blx__hex_digit(digits[2 * i + 1]) : -1;

		if (low < 0) {
			return false;
		}
		ret_bytes[i] = (uint8_t)(high << 4 | low);
	}
	return true;
}

#endif
