/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps tokens (request/invite.h) out of messages, which end up in logs and bug reports.
 * The command includes this, too. */
#ifndef BLX_BASE_REDACT_H
#define BLX_BASE_REDACT_H

#include <string.h>

/* People recognize a token by its beginning, and so do scanners for leaked secrets. */
#define BLX__TOKEN_PREFIX "blxtoken-"

/* Fewer characters do not reach the secret of a token, and are more likely a name. */
#define BLX__TOKEN_LEN_MIN 20

/* Shortens each token in the string to "blxtoken-...", in place. */
static inline void blx__redact_tokens(char *text)
{
	const char *base64url = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

	while ((text = strstr(text, BLX__TOKEN_PREFIX)) != NULL) {
		size_t len;

		text += strlen(BLX__TOKEN_PREFIX);
		len = strspn(text, base64url);
		if (len >= BLX__TOKEN_LEN_MIN) {
			memset(text, '.', strlen("..."));
			memmove(text + strlen("..."), text + len, strlen(text + len) + 1);
		}
	}
}

#endif
