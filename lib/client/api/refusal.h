/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Words the refusals that concern an operator's objects: "service web", not "put /:services/web".
 * Members name the path, as those of every release do. Only messages depend on this file.
 */
#ifndef BLX_API_REFUSAL_H
#define BLX_API_REFUSAL_H

#include <blixard/error.h>
#include <stddef.h>

/* Replaces the error's message by the object and the member's reason, which has len bytes. The
 * object is the one whose path begins the reason, or else the one at path, which may be NULL. Does
 * nothing without such an object, or for a temporary error. */
void blx__refusal_reword(blx_error *error, const char *path, const char *reason, size_t len);

/* Likewise, for an object that does not exist. */
void blx__refusal_reword_absent(blx_error *error, const char *path);

#endif
