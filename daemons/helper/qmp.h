/* SPDX-License-Identifier: Apache-2.0 */
/* A connection to QEMU's monitor. QEMU serves one at a time, so keep it only for a moment. */
#ifndef BLX_HELPER_QMP_H
#define BLX_HELPER_QMP_H

#include "request.h"

struct qmp {
	struct request *request; /* borrowed; its end cancels every wait */
	int64_t deadline_ms;
	int fd;
	int fd_to_pass; /* goes with the next command; -1: none */
	json_t *result; /* owned; of the last command */
	char *input;    /* owned */
	size_t input_len;
};

/* Returns the time of the monotonic clock. */
int64_t now_ms(void);

/* Returns a connected socket that does not block, or -1 and errno. */
int unix_connect(const char *path);

/* BLX_ECONNECT: no QEMU listens. Call qmp_close() also after a failure. */
int qmp_open(struct qmp *qmp, struct request *request, const char *path, int64_t deadline_ms);
void qmp_close(struct qmp *qmp);

/* Runs a command, unless the member has gone. The arguments are as for json_pack(); format may be
 * NULL. BLX_EFAILED: QEMU has refused it. BLX_ECONNECT: QEMU has gone. */
int qmp_call(struct qmp *qmp, const char *command, const char *format, ...);

/* Passes a descriptor to QEMU under that name, and closes it here. */
int qmp_give_fd(struct qmp *qmp, const char *name, int fd);

/* For a command whose refusal does no harm: returns 0 instead of BLX_EFAILED. */
int qmp_optional(int rv);

/* Returns a field of an object if it is a text, otherwise "". */
const char *text_of(const json_t *object, const char *field);

#endif
