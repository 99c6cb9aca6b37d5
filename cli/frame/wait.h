/* SPDX-License-Identifier: Apache-2.0 */
/* Waits for a starting member, within the rest of the timeout. */
#ifndef BLX_CLI_WAIT_H
#define BLX_CLI_WAIT_H

#include <blixard/blixard.h>

struct ctx;

/* Connects. Retries while no process listens there. address as for blx_client_open(). */
int wait_connected(
	const struct ctx *ctx, const char *address, blx_client **ret_client, blx_error *error);

/* Waits until the member has a leader that a majority confirms, and has caught up with it. */
int wait_ready(const struct ctx *ctx, blx_client *client, blx_error *error);

#endif
