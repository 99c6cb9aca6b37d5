/* SPDX-License-Identifier: Apache-2.0 */
/* The standard input and output of a fence agent. */
#ifndef BLX_SYS_UNIT_FENCE_AGENT_H
#define BLX_SYS_UNIT_FENCE_AGENT_H

#include "systemd/units/unit.h"

/* Files without a name. Both may have the password. */
struct blx__fence_agent_fds {
	int in;  /* the options */
	int out; /* also for its errors */
};

/* Creates both for the options and the password of setup. The caller closes them. */
int blx__unit_fence_agent_open(const struct blx__unit_setup *setup,
	struct blx__fence_agent_fds *ret_fds, blx_error *error);

/* Reads the output of an agent that has ended, for what its exit status does not tell.
 * BLX_ECONFLICT: it has found the host off, and that proves nothing. BLX_EDEPENDENCY: it lacks a
 * tool. */
int blx__unit_fence_agent_judge(
	const struct blx__unit_setup *setup, int out_fd, bool has_failed, blx_error *error);

#endif
