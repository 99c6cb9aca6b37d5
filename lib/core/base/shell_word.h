/* SPDX-License-Identifier: Apache-2.0 */
/* Quotes a name in a command that a message advises, so that a pasted command runs no other. Pure.
 */
#ifndef BLX_BASE_SHELL_WORD_H
#define BLX_BASE_SHELL_WORD_H

#include <string.h>

/* Returns the string as one word of a shell: itself, or in ret_word. NULL: that is too long. */
static inline const char *blx__shell_word(const char *string, char *ret_word, size_t size)
{
	static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				    "0123456789_.-@:/+,";
	size_t len = 1; /* a further byte takes up to 4, and the end 2 */

	if (string[strspn(string, plain)] == '\0') {
		return strlen(string) < size ? string : NULL;
	}
	ret_word[0] = '\'';
	for (; *string != '\0' && len + 6 <= size; string++) {
		const char *part = *string == '\'' ? "'\\''" : (const char[]){*string, '\0'};

		memcpy(ret_word + len, part, strlen(part) + 1);
		len += strlen(part);
	}
	memcpy(ret_word + len, "'", sizeof "'");
	return *string == '\0' ? ret_word : NULL;
}

#endif
