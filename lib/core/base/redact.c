/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/redact.h"

#include <string.h>

#define ELLIPSIS  "..."
#define BASE64URL "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"

/* Fewer characters do not reach the secret of a token, and are more likely a name. */
#define LEN_MIN 20

void blx__redact_tokens(char *text)
{
	while ((text = strstr(text, BLX__TOKEN_PREFIX)) != NULL) {
		size_t len;

		text += strlen(BLX__TOKEN_PREFIX);
		len = strspn(text, BASE64URL);
		if (len >= LEN_MIN) {
			memset(text, '.', strlen(ELLIPSIS));
			memmove(text + strlen(ELLIPSIS), text + len, strlen(text + len) + 1);
		}
	}
}
