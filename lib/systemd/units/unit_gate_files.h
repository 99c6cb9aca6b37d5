/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The files of one unit's gate in an open directory of units. All functions are async-signal-safe
 * and follow no link. They return the bits of a result (units/unit_impl.h), or a negative errno.
 */
#ifndef BLX_SYS_UNIT_GATE_FILES_H
#define BLX_SYS_UNIT_GATE_FILES_H

#include "systemd/units/unit_impl.h"

#define BLX__GATE_UNIT BLX__GATE_UNITS ".service"

struct blx__gate_files {
	char unit_d[BLX_UNIT_NAME_SIZE + 2];
	char name[32]; /* of the only file; empty: the files are those of the gate */
	struct blx__unit_gate_form form;
	struct blx__buf text;
	struct blx__buf gate_unit; /* empty if the gate is a command */
};

/* Write the files that differ, or remove all, and sync that. is_dry: only the result is computed.
 */
int blx__gate_files_write(int dir_fd, const struct blx__gate_files *files, bool is_dry);
int blx__gate_files_remove(int dir_fd, const struct blx__gate_files *files, bool is_dry);

/* Call after a change in a directory of units. */
void blx__unit_dir_stamp(int dir_fd);

/* Removes any file, if it exists. */
int blx__gate_file_remove(int dir_fd, const char *name, bool is_dry);

/* Returns the first failure, or else the bits of both results. */
static inline int blx__gate_results(int a, int b)
{
	return a < 0 ? a : b < 0 ? b : a | b;
}

#endif
