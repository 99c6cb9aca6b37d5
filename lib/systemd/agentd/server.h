/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The socket of blixard-agentd. It admits one member at a time, and only the user it was told
 * and root. Loop thread only.
 */
#ifndef BLX_AGENTD_SERVER_H
#define BLX_AGENTD_SERVER_H

#include "core/base/error.h"
#include "core/os/env.h"
#include "systemd/agentd/session.h"

#include <stdint.h>

struct blx__agentd_server;

struct blx__agentd_opts {
	struct blx__env *env;
	const char *address;   /* as in os/stream.h; copied */
	uint32_t uid;          /* of the member; root may connect, too */
	blx__agentd_open open; /* for each member; a failure is the member's refusal */
	void *data;
};

/* Starts to listen. */
int blx__agentd_server_open(const struct blx__agentd_opts *opts,
	struct blx__agentd_server **ret_server, blx_error *error);

/* Ends the session. cb is called when nothing is left on the loop; then the server is freed. */
void blx__agentd_server_close(
	struct blx__agentd_server *server, void (*cb)(void *data), void *data);

#endif
