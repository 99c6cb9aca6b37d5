/* SPDX-License-Identifier: Apache-2.0 */
/* The client's end of a command that has started (request/exec.h). */
#ifndef BLX_API_EXEC_RELAY_H
#define BLX_API_EXEC_RELAY_H

#include <blixard/channel.h>

/* Returns the size of the caller's terminal as a frame has it; 0: there is none. */
uint32_t blx__exec_terminal_size(const blx_exec_opts *opts);

/* Passes input, signals and output until the command has ended. name is for messages. */
int blx__exec_relay(blx_channel *channel, const char *name, const blx_exec_opts *opts,
	int *ret_status, blx_error *error);

#endif
