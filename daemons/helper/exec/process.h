/* SPDX-License-Identifier: Apache-2.0 */
/* The processes of a command, and the descriptors by which the helper talks to them. */
#ifndef BLX_HELPER_EXEC_PROCESS_H
#define BLX_HELPER_EXEC_PROCESS_H

#include "service.h"

/* What the client has asked for. */
struct command {
	char **argv;      /* owned, but its words are borrowed; ends with NULL */
	const char *term; /* borrowed; may be empty */
	uint32_t size;    /* as in BLX__EXEC_RESIZE */
	bool has_terminal;
};

/* A descriptor is -1 if it is not open. The streams do not block. */
struct process {
	pid_t pid; /* 0: none, or it was reaped */
	int pid_fd;
	int input_fd;
	int output_fd;
	int error_fd; /* a terminal has none */
	bool has_terminal;
	int status;    /* as a shell has it, once the process was reaped */
	int parent_fd; /* borrowed; the service's control group */
	int cgroup_fd;
	char cgroup[32];
};

/* Starts the command. A program that cannot be executed is no failure: the process says so, and
 * exits as a shell would. Call process_finish() also after a failure. */
int process_start(struct request *request, const struct service *service,
	const struct command *command, struct process *ret_process);

void process_resize(const struct process *process, uint32_t size);
void process_signal(const struct process *process, int signal);

/* Kills what is left of the command, and sets the status. The output can still be read. Is
 * idempotent. */
void process_kill(struct process *process);
void process_finish(struct process *process);

/* Closes the descriptor if it is open, and sets it to -1. */
void fd_close(int *fd);

#endif
