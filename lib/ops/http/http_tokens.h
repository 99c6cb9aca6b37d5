/* SPDX-License-Identifier: Apache-2.0 */
/* The secrets of the HTTP server. The file of tokens has lines "TOKEN [CREDENTIALS]", and comments
 * that begin with "#". Any thread. */
#ifndef BLX_OPS_HTTP_TOKENS_H
#define BLX_OPS_HTTP_TOKENS_H

#include <limits.h>
#include <stdbool.h>

#define HTTP_TOKEN_LEN_MIN 16
#define HTTP_SECRET_SIZE   (64 * 1024)

/* Reads a file that others can neither read nor change. NULL: *ret_why is a constant that says why.
 */
char *blx__http_secret_read(const char *path, const char **ret_why);
void blx__http_secret_free(char *text); /* wipes it; NULL is allowed */

struct http_visitor {
	bool is_known;
	char credentials[PATH_MAX]; /* empty: has the rights of the member's own user */
};

/* Looks the token up. Returns 0, or the number of the first malformed line; no token is known then.
 */
unsigned blx__http_token_find(
	const char *text, const char *token, struct http_visitor *ret_visitor);

#endif
