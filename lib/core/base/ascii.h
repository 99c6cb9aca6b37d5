/* SPDX-License-Identifier: Apache-2.0 */
/* Classes of characters that do not depend on the locale. */
#ifndef BLX_BASE_ASCII_H
#define BLX_BASE_ASCII_H

#include <stdbool.h>
#include <stddef.h>
#include <string.h>

static inline bool blx__ascii_is_alnum(char c)
{
	return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z');
}

/* Returns how many letters, digits and others the text begins with. strspn() would first build a
 * table of these characters, which takes longer than the scan of a name. */
static inline size_t blx__ascii_span(const char *text, const char *others)
{
	const char *at = text;

	while (blx__ascii_is_alnum(*at) || (*at != '\0' && strchr(others, *at) != NULL)) {
		at++;
	}
	return (size_t)(at - text);
}

#endif
