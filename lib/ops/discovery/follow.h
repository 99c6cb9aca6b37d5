/* SPDX-License-Identifier: Apache-2.0 */
/* Repeats a reconcile pass whenever endpoints may have changed. */
#ifndef BLX_OPS_DISCOVERY_FOLLOW_H
#define BLX_OPS_DISCOVERY_FOLLOW_H

#include <blixard/client.h>

/* Returns 0, 1 to end the call, or a code. */
typedef int (*follow_pass)(void *data, blx_error *error);

/* name is the only one that matters; NULL: any. A failure of the first pass ends the call, unless
 * it is BLX_ENOQUORUM or BLX_EBUSY. Of later passes only one that is not temporary does. */
int blx__endpoints_follow(blx_client *client, const char *name, int stop_fd, follow_pass pass,
	void *data, blx_error *error);

#endif
