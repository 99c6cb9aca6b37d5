/* SPDX-License-Identifier: Apache-2.0 */
/* What the verbs for VMs share. */
#ifndef BLX_CLI_VMS_H
#define BLX_CLI_VMS_H

#include "ctx.h"

#include <jansson.h>

/* Finds the name of the member that the command is connected to. Returns 0, or the exit code after
 * printing the error. */
int vm_asked_member(struct ctx *ctx, char ret_name[BLX_NAME_SIZE]);

/* Asks the hosts whether they could boot the VMs among the moves of "place what-if", and corrects
 * the moves. The model is as those have left it. */
void vm_check_moves(struct ctx *ctx, const blx_place_model *model, json_t *moves);

/* Defines the deployment of the first argument by the VM and --copies. An import keeps the other
 * fields of an existing one. Returns an exit code. */
int vm_define_copies(struct ctx *ctx, blx_record *vm, bool is_import);

/* Returns what the node says about the runner of the VM. NULL: see error. */
json_t *vm_runner(struct ctx *ctx, const char *name, const char *node, blx_error *error);

/* Refuses the options of "vm import" that have no effect with the runner, such as an address that
 * cannot reach the guest. record is the new definition. Returns the exit code. */
int vm_addresses_check(const struct ctx *ctx, const json_t *runner, const blx_record *record);

/* Replaces each value that the field "runner" ignores by the runner's own, and lists it in the
 * field "ignored". */
void vm_addresses_correct(json_t *vm);

#endif
