/* SPDX-License-Identifier: Apache-2.0 */
/* The section "nodes": the fence agent of each node. Members create the records, so a file neither
 * adds nor removes a node. An entry has "typed", an object with the fields that are not empty. */
#ifndef BLX_APPLY_NODES_H
#define BLX_APPLY_NODES_H

#include "ops/apply/plan.h"
#include "ops/apply/syntax.h"

static inline bool blx__section_has_nodes(const struct section *section)
{
	return section == &blx__apply_sections[SECTION_NODES];
}

/* Reads pair[1], the entry of the name pair[0]. Returns the entry; NULL after a reported error. */
json_t *blx__nodes_read(struct syntax *syntax, const struct node *const pair[2]);

/* Adds the section to a dump, if some node has an agent. Returns -1 if out of memory. */
int blx__nodes_dump(struct desired *desired, const struct stored *stored);

/* Adds the guard of a node, and its write if it changes. *ret_change stays NULL otherwise. A pruned
 * node loses its agent. BLX_ENOENT: there is no such node. */
int blx__plan_add_node(const struct plan *plan, blx_txn *txn, struct step *step,
	json_t **ret_change, blx_error *error);

#endif
