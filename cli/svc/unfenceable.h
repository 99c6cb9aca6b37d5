/* SPDX-License-Identifier: Apache-2.0 */
/* What hosts report about a service whose unit they cannot fence. */
#ifndef BLX_CLI_UNFENCEABLE_H
#define BLX_CLI_UNFENCEABLE_H

#include "cli.h"

/* Adds "unfenceable" to the JSON of the service, if a host reports that. */
void unfenceable_add(struct ctx *ctx, const char *service, json_t *root);

/* Warns if a host reports that. */
void unfenceable_warn(struct ctx *ctx, const char *service);

#endif
