/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The mode "stop", the ExecStop= of a microVM's unit. When that command returns, systemd sends
 * SIGTERM, at which a hypervisor ends without a word to its guest. So it returns only when the
 * hypervisor has ended, whatever the runner's script does. systemd sets the deadline.
 */
#ifndef BLX_HELPER_STOP_H
#define BLX_HELPER_STOP_H

/* Acts on the machine in the working directory, whose process is $MAINPID. Returns the exit status.
 */
int stop_guest(void);

#endif
