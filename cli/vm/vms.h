/* SPDX-License-Identifier: Apache-2.0 */
/* What the verbs for VMs share. */
#ifndef BLX_CLI_VMS_H
#define BLX_CLI_VMS_H

#include "ctx.h"

#include <jansson.h>

/* Finds the name of the member that the command is connected to. Returns 0, or the exit code after
 * printing the error. */
int vm_asked_member(struct ctx *ctx, char ret_name[BLX_NAME_SIZE]);

/* Returns what the node says about the runner of the VM. NULL: see error. */
json_t *vm_runner(struct ctx *ctx, const char *name, const char *node, blx_error *error);

#endif
