/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The launcher of commands whose words systemd would change at a reload. In each word, "^" and two
 * hexadecimal digits stand for a byte.
 *
 *	blixard guard --exec PROGRAM [ARGUMENT ...]	becomes the program
 *	blixard guard --find PROGRAM			fails if the program is missing
 *
 * Running units have these command lines, so later releases must keep them.
 *
 * As the guard or the keeper of an address, the command becomes blixard-guard, which needs far less
 * memory. If that program is not beside the command, the command does the same work itself.
 */
#ifndef BLX_CLI_LAUNCH_H
#define BLX_CLI_LAUNCH_H

/* Returns only for other command lines. Call first: the program must inherit the descriptors and
 * signal dispositions that systemd has set up. */
void launch_if_asked(int argc, char **argv);

#endif
