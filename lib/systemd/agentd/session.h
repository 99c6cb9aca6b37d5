/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What blixard-agentd does for one connected member: it passes the member's messages to a table
 * of units, and the answers back. The table decides what the host's own list allows. Each
 * session has a table of its own, so a member that connects again finds nothing that a
 * connection before it has left behind, and blixard-agentd has no state to lose. Loop thread
 * only.
 */
#ifndef BLX_AGENTD_SESSION_H
#define BLX_AGENTD_SESSION_H

#include "core/base/error.h"
#include "core/os/env.h"
#include "core/rpc/conn.h"
#include "systemd/units/unit.h"

struct blx__agentd_session;

/* Maximum number of watches and calls under way. A member needs a few for each of its services. */
#define BLX__AGENTD_ITEMS_MAX 32768

/* Opens the table of units of a session. BLX_EPERM: the host's list cannot be used. */
typedef int (*blx__agentd_open)(void *data, struct blx__units **ret_units, blx_error *error);

/* Returns what open() returns, or BLX_ENOMEM. */
int blx__agentd_session_create(struct blx__env *env, blx__agentd_open open, void *data,
	struct blx__agentd_session **ret_session, blx_error *error);

/* The member is connected by conn, and has these features. Sends the units that were held here. */
void blx__agentd_session_begin(
	struct blx__agentd_session *session, struct blx__conn *conn, uint64_t features);

/* Returns a code if the message breaks the protocol, or out of memory. Then close the
 * connection. */
int blx__agentd_session_take(struct blx__agentd_session *session, const struct blx__frame *frame);

/* The connection is gone. Closes the table, frees the session, and then calls cb. Units keep
 * running, until the last hold ends. */
void blx__agentd_session_end(
	struct blx__agentd_session *session, void (*cb)(void *data), void *data);

#endif
