/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Recognizes command lines whose work runs outside the control group of their unit, where no fence
 * reaches it: containers, machines, and other units. Pure.
 */
#ifndef BLX_RECORD_COMMAND_ESCAPE_H
#define BLX_RECORD_COMMAND_ESCAPE_H

/* Returns the cause and the remedy, as a constant; NULL: the command is not known to escape. argv
 * ends with NULL. It also searches the script of "sh -c", and behind wrappers such as env. */
const char *blx__command_escape(const char *const *argv);

#endif
