/* SPDX-License-Identifier: Apache-2.0 */
/* Runs a command of the operator. Blocks. Any thread but the loop's. */
#ifndef BLX_SYS_SHELL_H
#define BLX_SYS_SHELL_H

#include "core/base/error.h"

#include <stdatomic.h>
#include <stdint.h>

struct blx__shell_opts {
	const char *command;  /* for /bin/sh */
	const char *argument; /* its $1 */
	uint32_t limit_ms;
	const atomic_bool *cancel;
};

/* The command has a process group of its own, which is killed at the limit or a cancel.
 * BLX_EFAILED: it did not exit with 0; the message has the end of its output. BLX_ETIMEOUT,
 * BLX_ECANCELED. */
int blx__shell_run(const struct blx__shell_opts *opts, blx_error *error);

#endif
