/* SPDX-License-Identifier: Apache-2.0 */
#include "redact.h"

#include <string.h>

#define PREFIX   "blxtoken-"
#define ELLIPSIS "..."

/* Base64url. */
#define ALPHABET "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"

/* Fewer characters do not reach the secret of a token, and are more likely a name. */
#define LEN_MIN 20

char *redact_tokens(char *text)
{
	char *at = text;

	while ((at = strstr(at, PREFIX)) != NULL) {
		size_t len;

		at += strlen(PREFIX);
		len = strspn(at, ALPHABET);
		if (len >= LEN_MIN) {
			memset(at, '.', strlen(ELLIPSIS));
			memmove(at + strlen(ELLIPSIS), at + len, strlen(at + len) + 1);
		}
	}
	return text;
}
