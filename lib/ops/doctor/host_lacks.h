/* SPDX-License-Identifier: Apache-2.0 */
/* What this host lacks for a service that it may get. */
#ifndef BLX_OPS_HOST_LACKS_H
#define BLX_OPS_HOST_LACKS_H

#include <blixard/blixard.h>
#include <jansson.h>

/* Sets "lacks_key", "lacks_interface" and "has_interface" in the objects of answer, which is by
 * service. It leaves out services that cannot be placed on the client's own node anyway, and what
 * it cannot tell. */
void blx__host_lacks_add(blx_client *client, json_t *services, json_t *answer);

#endif
