/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A file may be a script or a configuration, and a secret may name a server. So a client that
 * changes one of them chooses what the services and fence agents that name it do. It needs the
 * rights that a change of their own records would take. Pure.
 */
#ifndef BLX_MACHINE_ACCESS_INPUTS_H
#define BLX_MACHINE_ACCESS_INPUTS_H

#include "store/machine/access/access.h"

/* The files and secrets that a transaction may change. Zeroed: none. */
struct blx__changed_inputs {
	struct blx__tree *keys; /* owned; a key with a value stands for all below it too */
};

/* Ignores a key that is not of a file or a secret. BLX_ENOMEM. */
int blx__changed_inputs_add(
	struct blx__changed_inputs *changed, const uint8_t *key, size_t key_len, bool is_tree);
void blx__changed_inputs_finish(struct blx__changed_inputs *changed);

/* Returns whether the pass allows every such change, whichever records exist. */
bool blx__pass_allows_all_inputs(const struct blx__pass *pass);

/* Checks the rights to each service, deployment and node of the tree that names a changed input.
 * BLX_EPERM, BLX_ENOMEM. */
int blx__access_check_inputs(const struct blx__pass *pass, const struct blx__subject *subject,
	const struct blx__tree *tree, const struct blx__changed_inputs *changed, blx_error *error);

#endif
