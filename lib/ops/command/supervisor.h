/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Runs a command such that none of its processes outlives a deadline, which the caller, the holder
 * of a lease, keeps moving. It needs no privileges.
 *
 *	holder -> supervisor -> command -> ...
 *
 * The supervisor is a subreaper in a session of its own, and takes no signals. It ends all its
 * descendants when the command exits, when the holder dies, and at the deadline, also if the holder
 * is paused. If the supervisor is killed, a holder that adopts inherits the processes and kills
 * them. Otherwise, or if both are killed, the kernel kills the command's process group.
 *
 * With a controlling terminal, the command stays in the holder's process group, so that input and
 * job control work as they do without a supervisor. Otherwise it gets a group of its own.
 */
#ifndef BLX_OPS_SUPERVISOR_H
#define BLX_OPS_SUPERVISOR_H

#include "ops/command/child.h"

#include <stdbool.h>
#include <stdint.h>

/* The longest time between SIGTERM and SIGKILL. */
#define SUPERVISOR_GRACE_MS 5000

/* Times of blx__timeout_clock_ms(). */
struct supervisor_deadline {
	int64_t term_ms;
	int64_t kill_ms;
};

struct supervisor {
	pid_t pid;
	pid_t command_pid;
	int fd; /* readable when all processes have ended, or the supervisor was killed */
	int tripwire_fd;
	bool adopts; /* the holder is a subreaper */
};

enum supervisor_end {
	SUPERVISOR_EXITED,  /* the command ended before the deadline */
	SUPERVISOR_EXPIRED, /* the deadline ended the command */
	SUPERVISOR_KILLED
};

/* Returns 0, or a negative errno if the command could not be run. */
int blx__supervisor_start(struct supervisor *supervisor, const struct child_spec *spec,
	struct supervisor_deadline deadline, bool adopts);

/* Once SIGTERM is sent, a new deadline only moves SIGKILL. */
void blx__supervisor_set_deadline(
	const struct supervisor *supervisor, struct supervisor_deadline deadline);

/* Sends the signal to the first process of the command. */
void blx__supervisor_forward(const struct supervisor *supervisor, int number);

/* Returns when no process of the command is left. *ret_status is that of blx__child_run(), and is
 * set unless the supervisor was killed. */
enum supervisor_end blx__supervisor_finish(struct supervisor *supervisor, int *ret_status);

#endif
