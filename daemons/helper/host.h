/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The modes "up", "virtiofsd" and "down": what root does for a machine. The user microvm can
 * add any name to the machine's directory. So root resolves the link to the runner once, and runs
 * only programs that no other user can have written or put there.
 */
#ifndef BLX_HELPER_HOST_H
#define BLX_HELPER_HOST_H

/* These act in the working directory, print their errors, and return the exit status. */

/* Links "booted" to the runner of "current", and makes its devices. */
int host_up(void);
/* Runs bin/virtiofsd-run of "current", until that ends. */
int host_serve_shares(void);
/* Removes the devices of "booted", that link, and the sockets of a runner of "vm create". */
int host_down(void);

#endif
