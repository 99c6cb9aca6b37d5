/* SPDX-License-Identifier: Apache-2.0 */
/* The services that a drain cannot move, because only their node has their data. */
#ifndef BLX_CLI_DRAIN_DATA_H
#define BLX_CLI_DRAIN_DATA_H

#include "cli.h"

/* Names them, and what an operator can do. Returns whether the node has any. */
bool drain_hint_local_data(struct ctx *ctx, const char *node);

/* As blx_host_drain_wait(), but it ends as soon as only such services are left on the node. */
int drain_wait_for_movable(
	blx_client *client, const char *node, uint32_t timeout_ms, blx_error *error);

#endif
