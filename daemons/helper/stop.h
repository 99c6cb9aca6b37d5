/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Gives a guest its shutdown, however its unit is stopped. At SIGTERM a hypervisor would end
 * without a word to its guest, so the unit has KillSignal=SIGPWR, which the runner ignores.
 *
 *	the unit is    systemd            the guest is asked by    at the stop timeout
 *	active         runs ExecStop=     the mode "stop"          that mode kills it
 *	activating     sends SIGPWR       the relay of "run"       systemd kills it
 *
 * A unit is activating until its guest has sent READY=1. The hypervisor is the unit's main process
 * in either case. Both modes act on the machine in the working directory.
 */
#ifndef BLX_HELPER_STOP_H
#define BLX_HELPER_STOP_H

/* The mode "run", for ExecStart=. Starts the relay, and executes the command with SIGPWR ignored.
 * Returns only on failure, with the exit status. */
int stop_wrap_runner(char **command);

/* The mode "stop", for ExecStop=. Returns the exit status when the process $MAINPID has ended,
 * whatever the runner's script does. */
int stop_guest(void);

#endif
