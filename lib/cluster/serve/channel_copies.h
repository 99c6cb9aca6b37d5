/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The logs of copies that may have no record any more. The name of the channel is then that of a
 * deployment, or that of one copy. The versions of the deployment tell which units they had.
 */
#ifndef BLX_SERVE_CHANNEL_COPIES_H
#define BLX_SERVE_CHANNEL_COPIES_H

#include "core/base/error.h"
#include "store/machine/shard/catalog.h"

#include <jansson.h>

bool blx__channel_names_deployment(struct blx__catalog *catalog, const char *name);

/* Returns the fields "families" and "manager" of the helper's request. kind is BLX_RECORD_SERVICE
 * or BLX_RECORD_VM. present is the unit of the copy, or "" if that has no record. Units that now
 * belong to another service or deployment are left out. BLX_ENOENT, which leaves the error as it
 * is: no deployment of that kind has the name or the copy, or no unit is left. */
int blx__channel_copies_select(struct blx__catalog *catalog, int kind, const char *name,
	const char *present, json_t **ret_fields, blx_error *error);

#endif
