/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One run of a check's program or of a reload_test, as a transient unit of its own.
 *
 * The program writes to a file in memory. If it fails, its last lines go to the journal of the unit
 * that was checked, and how it has ended goes into the error. The error reaches the service's
 * record, which more subjects may read than the journal, so it never has the program's output.
 */
#ifndef BLX_SYS_UNIT_CHECK_H
#define BLX_SYS_UNIT_CHECK_H

#include "store/record/service/privileges.h"
#include "systemd/units/unit_impl.h"

#define BLX__CHECK_CAUSE_SIZE 128

/* All zero: nothing runs. */
struct blx__check_run {
	struct blx__unit_manager *manager; /* borrowed */
	char unit[64];                     /* set with its message, like the next */
	bool has_temporary_user;
	bool has_output; /* otherwise only its standard error is kept, by the journal */
	int output_fd;   /* owned */
	struct blx__timer trim;
	/* What it shares with the unit that it checks (units/unit_privileges.h). */
	struct blx__privileges privileges;
	const char *secret_env_of; /* borrowed; the name of that unit; NULL: no secret variables */
};

/* Call before the message is made. A fence agent needs no call, because its output must not be
 * logged. */
void blx__check_run_begin(struct blx__check_run *run, struct blx__unit_manager *manager);

/* The job of the run has failed. Logs that for the call's unit, and says how the program ended. */
void blx__check_run_explain(const struct blx__check_run *run, const struct blx__unit_call *call,
	char ret_cause[BLX__CHECK_CAUSE_SIZE]);

/* Adds a warning to the journal of a unit. tag is its SYSLOG_IDENTIFIER=. */
void blx__unit_log(const struct blx__unit_manager *manager, const char *unit, const char *tag,
	const char *message);

/* Is idempotent. */
void blx__check_run_drop(struct blx__check_run *run);

#endif
