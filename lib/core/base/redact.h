/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps tokens (request/invite.h) out of messages, which end up in logs and bug reports. */
#ifndef BLX_BASE_REDACT_H
#define BLX_BASE_REDACT_H

/* People recognize a token by its beginning, and so do scanners for leaked secrets. */
#define BLX__TOKEN_PREFIX "blxtoken-"

/* Shortens each token in the string to "blxtoken-...", in place. */
void blx__redact_tokens(char *text);

#endif
