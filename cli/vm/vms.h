/* SPDX-License-Identifier: Apache-2.0 */
/* What the verbs for VMs share. */
#ifndef BLX_CLI_VMS_H
#define BLX_CLI_VMS_H

#include "ctx.h"

#include <jansson.h>

/* Asks the hosts whether they could boot the VMs among the moves of "place what-if", and corrects
 * the moves. The model is as those have left it. */
void vm_check_moves(struct ctx *ctx, const blx_place_model *model, json_t *moves);

/* These print what ties the VM of the first argument, unless to the asked node; and what ties each
 * VM on a node. */
void vm_hint_tie(struct ctx *ctx, const char *asked);
void vm_hint_ties_at(struct ctx *ctx, const char *node);

#endif
