/* SPDX-License-Identifier: Apache-2.0 */
/*
 * blixard-gate: what "blixard gate" does, in a program without the command's large libraries.
 * systemd runs it at each start of an exclusive unit, with the command's words:
 *
 *	gate --run-dir DIR [--manager MANAGER] UNIT
 *
 * Units and drop-ins have this command line, so later releases must keep it.
 */
#include "systemd/units/gate_check.h"
#include "systemd/units/gate_exit.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define EXIT_USAGE 2

int main(int argc, char **argv)
{
	bool has_manager = argc == 7 && strcmp(argv[4], "--manager") == 0;
	blx_error error = BLX_ERROR_INIT;
	int rv;

	if ((argc != 5 && !has_manager) || strcmp(argv[1], "gate") != 0 ||
		strcmp(argv[2], "--run-dir") != 0) {
		(void)fputs("blixard-gate: run \"blixard gate\" instead\n", stderr);
		return EXIT_USAGE;
	}
	rv = blx__gate_check(argv[3], has_manager ? argv[5] : "", argv[argc - 1], NULL, &error);
	if (rv == 0) {
		return EXIT_SUCCESS;
	}
	/* It begins as the line of the command does, for which people may search their journals. */
	(void)fprintf(stderr, "blixard: gate %s: %s: %s\n", argv[argc - 1], blx_strerror(rv),
		error.message);
	return rv == BLX_EEXIST ? BLX__GATE_EXIT_REPEATED : EXIT_FAILURE;
}
