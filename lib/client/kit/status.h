/* SPDX-License-Identifier: Apache-2.0 */
/* The status of the member that a client asks. */
#ifndef BLX_KIT_STATUS_H
#define BLX_KIT_STATUS_H

#include <blixard/client.h>
#include <blixard/error.h>
#include <jansson.h>

/* Reads the result of blx_status(). The caller owns *ret_status. */
int blx__status_load(
	blx_client *client, uint32_t timeout_ms, json_t **ret_status, blx_error *error);

/* BLX_EVERSION if the cluster of that status is older. The message begins with subject, and ends
 * with "upgrade all members" and rest. */
int blx__status_check_version(
	const json_t *status, int version, const char *subject, const char *rest, blx_error *error);

#endif
