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

/* ---- vm_disks.c; the VM is that of the first argument ---- */

bool vm_is_at_rest(const blx_record *vm);
bool vm_has_local_disks(const blx_record *vm);

/* Sets "disks" and "scratch" by the options. Adds the other volumes of the runner, which may be
 * NULL, unless the VM runs. Returns an exit code. */
int vm_set_disks(const struct ctx *ctx, blx_record *vm, const json_t *runner);

/* Finds the node that has run the stored VM last; empty: none. */
void vm_last_node(struct ctx *ctx, const blx_record *vm, char ret_node[BLX_NAME_SIZE]);

/* Records that the volumes of the stopped VM are those that the node has. Returns an exit code. */
int vm_accept_disks(struct ctx *ctx, const char *node, const json_t *runner);

/* Warns of each node that answers, and has a newer image of the VM than its home or one that the
 * home lacks. at_home is of vm_runner(). */
void vm_hint_newer_images(struct ctx *ctx, const char *home, const json_t *at_home);

struct vm_tie {
	const char *node; /* borrowed from the record */
	char why[300];
	const char *remedy;
};

/* Returns whether its state ties the VM to a node. */
bool vm_tie_of(const json_t *vm, struct vm_tie *ret_tie);

/* These print what ties the VM, unless to the asked node; and what ties each VM on a node. */
void vm_hint_tie(struct ctx *ctx, const char *asked);
void vm_hint_ties_at(struct ctx *ctx, const char *node);

#endif
