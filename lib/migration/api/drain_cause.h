/* SPDX-License-Identifier: Apache-2.0 */
/* Why a service has not left a draining node. */
#ifndef BLX_KIT_DRAIN_CAUSE_H
#define BLX_KIT_DRAIN_CAUSE_H

#include <blixard/client.h>
#include <blixard/error.h>
#include <stdint.h>

/* Sets ret_text to a clause that begins with the service's name. It is empty if the records show no
 * cause, or cannot be read in time. May read all services and nodes. */
void blx__drain_cause(blx_client *client, const char *node, const char *name, uint64_t until_ns,
	char ret_text[BLX_ERROR_MESSAGE_SIZE]);

#endif
