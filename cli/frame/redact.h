/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps tokens out of messages, which end up in logs and bug reports. */
#ifndef BLX_CLI_REDACT_H
#define BLX_CLI_REDACT_H

/* Shortens each token in the string to "blxtoken-...", in place. Returns the string. */
char *redact_tokens(char *text);

#endif
