/* SPDX-License-Identifier: Apache-2.0 */
/* Whether the host's list lets a unit run a command, and as which user. Loop thread only. */
#ifndef BLX_SYS_UNIT_ALLOW_H
#define BLX_SYS_UNIT_ALLOW_H

#include "systemd/units/unit_impl.h"

/* A command that a call runs, or that the unit of a watch would run. */
struct blx__unit_run {
	const char *manager;
	const char *unit;
	const char *program;
	const char *user; /* that it asks for; NULL: none */
	bool is_delivered;
	bool is_check; /* it takes the user of its line, if that does not allow the one above */
};

struct blx__unit_run_as {
	char user[BLX__USER_NAME_SIZE]; /* empty: the user that the manager chooses */
	bool is_asked;                  /* it is the user of the request, which the host makes */
	bool must_be_made;              /* the list does not allow a local account of that name */
};

static inline struct blx__unit_run blx__unit_run_of_watch(const struct blx__unit_watch *watch)
{
	return (struct blx__unit_run){watch->manager, watch->unit, watch->program, watch->user,
		watch->is_delivered, false};
}

/* The call must have a command. */
static inline struct blx__unit_run blx__unit_run_of_call(const struct blx__unit_call *call)
{
	const struct blx__unit_setup *setup = call->setup;

	return (struct blx__unit_run){call->manager, call->unit, setup->argv[0], setup->user,
		setup->program_sha256 != NULL,
		call->verb == BLX__UNIT_CHECK || call->verb == BLX__UNIT_UPDATE};
}

/* Checks the unit as blx__unit_allowed() does, and the command. Always sets *ret_as. */
int blx__unit_command_allowed(struct blx__unit_bus *bus, struct blx__unit_run run,
	struct blx__unit_run_as *ret_as, blx_error *error);

#endif
