/* SPDX-License-Identifier: Apache-2.0 */
/* What hosts report about the unit of a service: that they cannot fence it, or have replaced its
 * program. */
#ifndef BLX_CLI_UNFENCEABLE_H
#define BLX_CLI_UNFENCEABLE_H

#include "cli.h"

/* Adds "unfenceable" and "replaced" to the JSON of the service, if a host reports them. */
void unfenceable_add(struct ctx *ctx, const char *service, json_t *root);

/* Warns if a host cannot fence the unit. */
void unfenceable_warn(struct ctx *ctx, const char *service);

#endif
