/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Commands as properties of a transient unit.
 *
 * systemd writes such a unit to a file, and reads that file at each reload. Its quoting does not
 * preserve "$" and ";" in a word, and a unit file cannot have quotes in the path of a program. A
 * user's command with such characters therefore goes to the launcher, "blixard guard --exec". Each
 * of these characters is then written as "^" and two hexadecimal digits. The launcher
 * (cli/node/launch.c) decodes the words, and replaces itself by the program.
 */
#ifndef BLX_SYS_UNIT_COMMAND_H
#define BLX_SYS_UNIT_COMMAND_H

#include "systemd/units/unit_impl.h"

/* The third word of the command that precedes the launcher, and fails if the program is missing. */
#define BLX__LAUNCHER_FIND "--find"

/* Both return a negative errno on failure. This one adds a command of our own, as the property of
 * that name. */
int blx__unit_exec_append(sd_bus_message *m, const char *name, const char *const *argv);

enum blx__command_flags {
	BLX__COMMAND_OF_SERVICE =
		1,                /* the start fails if the program is missing, as for Type=exec */
	BLX__COMMAND_LAUNCHED = 2 /* by the launcher, whatever its words are */
};

/* The gate of an exclusive unit runs as root, with the unit's variables. Returns whether they must
 * therefore have BLX__LAUNCHER_PREFIX, for a command that runs as user. A definition without a user
 * of its own needs the launcher only for a variable that loads code. */
bool blx__unit_hides_variables(const struct blx__unit_setup *setup, const char *user);

/* Adds the command of the setup as ExecStart=, and the directory of a delivered program. launcher
 * is the path of the blixard command; NULL: there is none. */
int blx__unit_command_append(sd_bus_message *m, const char *launcher,
	const struct blx__unit_setup *setup, unsigned flags);

/* Checks that systemd takes the words and the variables of the setup, and that a relative program
 * stays in its directory. BLX_EINVAL. */
int blx__unit_setup_check_strings(const struct blx__unit_setup *setup, blx_error *error);

#endif
