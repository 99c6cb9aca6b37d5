/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BLX_OPS_BASE_STATUS_H
#define BLX_OPS_BASE_STATUS_H

#include <blixard/blixard.h>
#include <jansson.h>

/* Returns blx_status() as an object, which the caller releases; NULL after a failure. */
int blx__status_read(
	blx_client *client, uint32_t timeout_ms, json_t **ret_status, blx_error *error);

#endif
