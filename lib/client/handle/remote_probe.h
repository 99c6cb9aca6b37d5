/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The health check of a handle that knows several members. Loop thread only.
 *
 * While the handle is in use, it sends its member a probe each second: a barrier, which the member
 * answers when it has applied a recent read index. So one answer shows that the member runs, that
 * it reaches a leader with a majority, and that its replica keeps up. Other requests are no
 * evidence, because they may take long for reasons of their own.
 *
 * A probe fails if the member says so, or if the connection is silent. A probe that only waits
 * behind other bytes on a slow link does not fail. remote_search.h decides what follows from a
 * failure.
 */
#ifndef BLX_CLIENT_REMOTE_PROBE_H
#define BLX_CLIENT_REMOTE_PROBE_H

#include "core/rpc/conn.h"

#define BLX__REMOTE_PROBE_INTERVAL_MS 1000

struct remote;

struct blx__remote_probe {
	struct blx__timer timer;
	bool is_running;    /* the timer */
	uint64_t last_call; /* of the handle, at the last tick */
	uint64_t call;      /* of the probe in flight; 0: none */
	uint64_t sent_ns;
	bool has_failed; /* and no probe on this connection has passed since */
};

void blx__remote_probe_init(struct remote *remote);

/* Starts the ticks. They end by themselves when there is nothing to check. */
void blx__remote_probe_start(struct remote *remote);

/* Call before the handle dials another member, and when it closes. */
void blx__remote_probe_stop(struct remote *remote);

/* Takes the answer to the call of the probe in flight. */
void blx__remote_probe_on_reply(struct remote *remote, const struct blx__frame *frame);

/* Sends a probe over any connection of the handle. Returns false if it cannot be queued. */
bool blx__remote_probe_send(struct remote *remote, struct blx__conn *conn, uint64_t call);

#endif
