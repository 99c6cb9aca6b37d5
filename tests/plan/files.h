/* SPDX-License-Identifier: Apache-2.0 */
/* The directory of files of a unit, and the phrases of stories about it. */
#ifndef BLX_TESTS_PLAN_FILES_H
#define BLX_TESTS_PLAN_FILES_H

#include "systemd/units/unit.h"

struct unit;

/* Gives a new process its files. Fails for a mistake in a template. */
int files_start(struct unit *unit, const struct blx__unit_call *call, blx_error *error);
/* Performs BLX__UNIT_UPDATE. */
void files_update(struct unit *unit, const struct blx__unit_setup *setup, blx_error *error);
/* A phrase of stories. An update fails from now on if it has that sealed text. */
void files_delete_key(char **args);

/* Returns whether an input makes the program crash. setup may be NULL. */
bool files_crash(const struct blx__unit_setup *setup);

/* Gives the agents what they need for templates. */
void files_serve_agents(void);

#endif
