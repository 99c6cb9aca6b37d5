/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The QEMU of a VM. A verb is a step that is repeated until it is done. Each step takes the VM's
 * lock, connects, reads the state, acts, and frees both again. So a step starts from facts only,
 * any verb may follow a crash, and a verb that waits blocks no other.
 *
 * The role of a QEMU in a migration is an object inside that QEMU. It ends with the memory image
 * that it describes, which a file would not.
 *
 *   NONE --receive--> RECEIVING --wake--> ARRIVED
 *   NONE, ARRIVED --send--> COPYING --> SENDING --wake, failure--> RECALLED --> NONE
 */
#ifndef BLX_HELPER_QEMU_H
#define BLX_HELPER_QEMU_H

#include "qmp.h"
#include "runner.h"

#define QEMU_ADDRESS_MAX  200
#define QEMU_PROCESS_SIZE 17
#define QEMU_AGAIN        1

enum role {
	ROLE_NONE,
	ROLE_RECEIVING, /* the guest has not run here; only wake for the same epoch may run it */
	ROLE_ARRIVED,   /* the guest has run here */
	ROLE_COPYING,   /* the mirrors are started; the memory may not be on its way yet */
	ROLE_SENDING,   /* the memory is on its way, or has gone */
	ROLE_RECALLED   /* the migration is given up; no send may report it as done */
};

struct qemu {
	struct vm *vm; /* borrowed */
	struct runner runner;
	int64_t epoch; /* of the request */
	int64_t deadline_ms;
	int64_t next_ms; /* a step may set when the next one is due, unless that QEMU ends before */
	bool is_awaited; /* a QEMU that does not listen yet is no failure */
	int process;     /* a pidfd of the QEMU whose end is awaited; -1: none */

	/* These are valid during a step. */
	struct qmp qmp;
	char status[32];   /* of query-status */
	json_t *migration; /* owned; of query-migrate */
	enum role role;
	int64_t role_epoch;
	char role_address[QEMU_ADDRESS_MAX + 1];
};

/* Returns 0, a code, or QEMU_AGAIN. */
typedef int qemu_step(struct qemu *qemu, void *data);

/* Reads the runner, and "epoch" and "timeout_ms" of the request. Call qemu_finish() also after a
 * failure. */
int qemu_init(struct qemu *qemu, struct vm *vm);
void qemu_finish(struct qemu *qemu);

/* BLX_ECONNECT: no QEMU runs. BLX_ENOSYS: the runner has no QMP socket. */
int qemu_repeat(struct qemu *qemu, qemu_step *step, void *data);

bool qemu_is(const struct qemu *qemu, const char *status);
bool qemu_migration_is(const struct qemu *qemu, const char *status);
bool qemu_is_migrating(const struct qemu *qemu);
/* Returns whether the migration of the request's epoch is complete here, and has not run. */
bool qemu_has_received(const struct qemu *qemu);

/* Sets the role, for the epoch of the request. */
int qemu_set_role(struct qemu *qemu, enum role role, const char *address);

/* Returns a random number that this process keeps, and that no other one has. Runners end QEMU
 * when its guest reboots, so the same number means the same guest. */
int qemu_identify(struct qemu *qemu, char ret_process[QEMU_PROCESS_SIZE]);

/* Sets the capabilities that both ends of a migration need. */
int qemu_set_capabilities(struct qemu *qemu, bool is_source, bool has_mirror);

/* Remembers the process that this step talks to. qemu_repeat() returns 0 when it has ended. */
int qemu_watch(struct qemu *qemu);
/* Ends QEMU without a word to the guest, and waits until the process is gone. */
int qemu_quit(struct qemu *qemu);

#endif
