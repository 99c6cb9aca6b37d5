/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The strings of a definition that go to systemd: words of commands, and values of variables.
 * systemd takes no Unicode noncharacter as UTF-8. Stored records may have them, so this is a check
 * of definitions and of starts, and no rule of the state machine. Pure.
 */
#ifndef BLX_RECORD_UNIT_STRINGS_H
#define BLX_RECORD_UNIT_STRINGS_H

#include "core/base/error.h"

struct blx__service;

/* BLX_EINVAL: systemd refuses the string. what begins the message, as in "env: NAME". */
int blx__unit_string_check(const char *what, const char *string, blx_error *error);

/* Checks the command, the command of the check, and the variables. BLX_EINVAL. */
int blx__unit_strings_check(const char *name, const struct blx__service *service, blx_error *error);

#endif
