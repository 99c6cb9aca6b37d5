/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Hands the inputs of a start (input/delivery.h) to systemd.
 *
 * Values are files in a private directory of the unit below the run directory, because every user
 * can read the properties of a unit, including SetCredential=. A transient unit names these files
 * among its properties, and an installed unit in a drop-in below /run. The drop-in has a checksum
 * of its text in its name, so DropInPaths tells whether systemd has loaded it. It has no values, so
 * a new value needs no reload. Loop thread only: nothing here is synced.
 */
#ifndef BLX_SYS_UNIT_INPUTS_H
#define BLX_SYS_UNIT_INPUTS_H

#include "store/record/input/delivery.h"
#include "systemd/units/files_dir.h"
#include "systemd/units/unit_impl.h"

#define BLX__INPUTS_PATH_SIZE 4096

#define BLX__INPUTS_DIR       "inputs" /* below the run directory */

/* In the unit's directory. No credential has such a name. */
#define BLX__INPUTS_ENV_FILE ".env"

/* ---- unit_allow.c ---- */

/* Checks the names of the variables and credentials against the host's list. BLX_EPERM. */
int blx__unit_inputs_allowed(struct blx__unit_bus *bus, const char *unit,
	const struct blx__delivery *delivery, blx_error *error);

/* Checks a fence agent against the host's list, as blx__unit_command_allowed() does a command. */
int blx__unit_fence_agent_allowed(struct blx__unit_bus *bus, const struct blx__unit_call *call,
	char ret_user[BLX__USER_NAME_SIZE], blx_error *error);

/* ---- unit_inputs.c: the files with the values ---- */

void blx__unit_inputs_dir(const struct blx__unit_manager *manager, const char *unit,
	char ret_dir[BLX__INPUTS_PATH_SIZE]);

bool blx__unit_inputs_exist(const struct blx__unit_manager *manager, const char *unit);

static inline bool blx__input_is_credential(const struct blx__input *input)
{
	return input->kind != BLX__INPUT_ENV && input->options == NULL;
}

/* Returns the value that the unit gets, for blx__free(). NULL: out of memory. */
char *blx__unit_input_value(const struct blx__delivery *delivery, const struct blx__files_dir *dir,
	const struct blx__input *variable);

/* Replaces the unit's variables and credentials. Changes nothing if a secret cannot be decrypted.
 */
int blx__unit_inputs_write(const struct blx__unit_manager *manager, const char *unit,
	const struct blx__delivery *delivery, blx_error *error);

/* Also removes its directory of files. */
void blx__unit_inputs_remove(const struct blx__unit_manager *manager, const char *unit);

/* ---- unit_inputs_settings.c: the settings that name them ---- */

/* Adds the properties of a transient unit. Returns a negative errno on failure. prefix precedes the
 * name of each variable of the definition. */
int blx__unit_inputs_append(sd_bus_message *m, const struct blx__unit_manager *manager,
	const char *unit, const struct blx__unit_setup *setup, const char *prefix);

/* Likewise for what a check shares with its unit (units/unit_privileges.h). */
struct blx__check_run;
int blx__check_privileges_append(sd_bus_message *m, const struct blx__check_run *run);

/* Writes the drop-in of an installed unit, and removes earlier ones. It has the inputs, unless
 * delivery is NULL, and orders the unit before another, unless before is empty. *ret_sum is the
 * checksum in its name; 0: there is no drop-in. */
int blx__unit_inputs_drop_in(const struct blx__unit_manager *manager, const char *unit,
	const struct blx__delivery *delivery, const char *before, uint32_t *ret_sum,
	blx_error *error);

/* For other drop-ins that must not outlast a reboot. Another user's manager has none, so the first
 * function returns false, and the second does nothing. text NULL: removes the file. */
bool blx__unit_runtime_drop_in_path(const struct blx__unit_manager *manager, const char *unit,
	const char *name, char ret_path[BLX__INPUTS_PATH_SIZE]);
int blx__unit_runtime_drop_in_put(const struct blx__unit_manager *manager, const char *unit,
	const char *name, const char *text, blx_error *error);

/* Returns the checksum in the name of a file; 0: it is no such drop-in. */
uint32_t blx__unit_inputs_sum_of(const char *name);

#endif
