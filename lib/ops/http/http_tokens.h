/* SPDX-License-Identifier: Apache-2.0 */
/* The secrets of the HTTP server. The file of tokens has lines "TOKEN [CREDENTIALS] [ROLE]", and
 * comments that begin with "#". Any thread. */
#ifndef BLX_OPS_HTTP_TOKENS_H
#define BLX_OPS_HTTP_TOKENS_H

#include <blixard/error.h>
#include <limits.h>
#include <stdbool.h>

#define HTTP_TOKEN_LEN_MIN 16
#define HTTP_SECRET_SIZE   (64 * 1024)

/* Reads a file that others can neither read nor change. NULL: *ret_why is a constant that says why.
 */
char *blx__http_secret_read(const char *path, const char **ret_why);
void blx__http_secret_free(char *text); /* wipes it; NULL is allowed */

/* Each role includes those before it. The role is the last word of its line, so a line that is cut
 * short has none. */
enum http_role {
	HTTP_ROLE_VIEW,    /* no word: the status, metrics and records */
	HTTP_ROLE_INSPECT, /* "inspect": also keys and logs */
	HTTP_ROLE_OPERATE  /* "operate": also actions */
};

struct http_visitor {
	bool is_known;
	enum http_role role;
	bool is_unfinished;         /* the token is in a last line without its end */
	char credentials[PATH_MAX]; /* empty: has the rights of the member's own user */
};

/* Looks the token up. name is for messages. BLX_EINVAL: a line is malformed; no token is known
 * then. BLX_ENOMEM. */
int blx__http_token_find(const char *text, const char *name, const char *token,
	struct http_visitor *ret_visitor, blx_error *error);

/* The same in a file. A last line without its end may still be written, and would give all rights
 * if it were cut before its credentials. So its token waits until the file is a second old. */
int blx__http_token_check(const char *path, const char *name, const char *token,
	struct http_visitor *ret_visitor, blx_error *error);

#endif
