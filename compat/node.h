/* SPDX-License-Identifier: Apache-2.0 */
/* The members that run in this process. */
#ifndef BLX_COMPAT_NODE_H
#define BLX_COMPAT_NODE_H

#include "base.h"

typedef int (*blx__compat_client_fn)(blx_client *client, void *data, blx_error *error);

/* Calls fn with the client of a running member in this process, whose cluster has a member at the
 * address, and returns its result. Returns 1 if there is no such member. */
int blx__compat_with_cluster_at(
	const char *address, blx__compat_client_fn fn, void *data, blx_error *error);

#endif
