/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Words the refusals that concern an operator's objects: "service web", not "put /:services/web".
 * A member names the object that its rules refuse (store/record/table/label.h). Only messages
 * depend on this file.
 */
#ifndef BLX_API_REFUSAL_H
#define BLX_API_REFUSAL_H

#include <blixard/error.h>
#include <stdbool.h>
#include <stddef.h>

struct blx__response;

/* Returns whether the write was refused for another reason than its own guard. The message
 * then names the reason. */
bool blx__is_of_rule(const struct blx__response *response);

/* Drops the operation from the message of a write to an object, or of a transaction (path NULL).
 * The member's reason, of len bytes, stands alone if a rule has worded it. Otherwise it
 * follows the object, if there is one. Does nothing for a temporary error. */
void blx__refusal_reword(blx_error *error, const char *path, const char *reason, size_t len);

/* Likewise, for an object that does not exist. */
void blx__refusal_reword_absent(blx_error *error, const char *path);

#endif
