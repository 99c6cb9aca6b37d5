/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The mode "exec": runs a command as a further process of a service (store/request/exec.h).
 *
 * The command is in a control group below that of the service. So whatever ends the service ends
 * the command too, also the guard's killer, and systemd reports no stop while the command runs. The
 * group also lets the helper kill all processes of the command, and no other.
 */
#ifndef BLX_HELPER_EXEC_H
#define BLX_HELPER_EXEC_H

#include "../request.h"

#define EXEC_TAG "blixard-exec"

/* dir has the host's list. */
int exec_serve(struct request *request, const char *dir);

#endif
