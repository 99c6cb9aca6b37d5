/* SPDX-License-Identifier: Apache-2.0 */
/* Runs a program, without a shell, with variables in its environment and a value on its standard
 * input. */
#ifndef BLX_OPS_CHILD_H
#define BLX_OPS_CHILD_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

struct child_spec {
	const char *const *argv; /* ends with NULL; the program is searched in PATH */
	const char *const *vars; /* "NAME=VALUE", ends with NULL; override the inherited ones */
	const void *input;
	size_t input_len;
	bool own_input; /* it inherits standard input; input is ignored */
	bool own_group; /* it leads a new process group */
};

/* Runs the program and waits for its end. *ret_status is its exit code, or 128 plus the number
 * of the signal that killed it. Returns 0, or a negative errno if the program could not be run. */
int blx__child_run(const struct child_spec *spec, int *ret_status);

/* The same in two steps. Both return 0 or a negative errno. */
int blx__child_start(const struct child_spec *spec, pid_t *ret_pid);
int blx__child_wait(pid_t pid, int *ret_status);

/* Converts a status of waitpid() as blx__child_run() does. */
int blx__child_status(int wait_status);

#endif
