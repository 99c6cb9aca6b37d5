/* SPDX-License-Identifier: Apache-2.0 */
/* Passes the frames of store/request/exec.h between a connection and a process. */
#ifndef BLX_HELPER_EXEC_RELAY_H
#define BLX_HELPER_EXEC_RELAY_H

#include "process.h"

enum relay_end {
	RELAY_RUNS,
	RELAY_EXITED,
	RELAY_SERVICE_ENDED,
	RELAY_CUT /* the client has gone or broken the protocol, or the helper is stopped */
};

/* All descriptors are borrowed. */
struct relay_fds {
	int socket;
	int service; /* readable when the service has ended */
	int stop;    /* readable when the helper is to stop; may be -1 */
};

/* Returns when the connection has ended. The command has then been killed. on_end is called once,
 * as soon as the command has ended. */
void relay_run(struct relay_fds fds, struct process *process,
	void (*on_end)(void *data, enum relay_end end), void *data);

#endif
