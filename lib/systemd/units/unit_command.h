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

/* Adds the command of the setup as ExecStart=, and the directory of a delivered program. launcher
 * is the path of the blixard command; NULL: there is none. is_service: the start must fail if the
 * program is missing, as for Type=exec. */
int blx__unit_command_append(sd_bus_message *m, const char *launcher,
	const struct blx__unit_setup *setup, bool is_service);

/* Checks that systemd takes the words and the variables of the setup, and that a relative program
 * stays in its directory. BLX_EINVAL. */
int blx__unit_setup_check_strings(const struct blx__unit_setup *setup, blx_error *error);

#endif
