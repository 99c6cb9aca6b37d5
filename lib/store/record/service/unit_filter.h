/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tells that no service or deployment has a unit, without a walk over them. It is a Bloom filter of
 * the names of units, and never forgets a name while it is in use. So "maybe" can be wrong, and
 * "no" cannot. The caller searches after a "maybe", and its result does not depend on the filter.
 * It answers for data directories in the same way (service/data_index.h). Pure.
 */
#ifndef BLX_RECORD_UNIT_FILTER_H
#define BLX_RECORD_UNIT_FILTER_H
#include "store/kv/mark.h"

struct blx__service;

/* A zeroed filter is empty. */
struct blx__unit_filter {
	const struct blx__tree *due; /* borrowed; the tree to follow before the next answer */
	struct blx__mark services;
	struct blx__mark deployments;
	uint8_t *bits;                /* owned; NULL: each answer is "maybe" */
	uint64_t names;               /* that have set a bit */
	struct blx__data_index *dirs; /* owned; exists with bits */
	size_t dirs_built;            /* its entries when it was built */
};

void blx__unit_filter_finish(struct blx__unit_filter *filter);

/* Call before the questions of a transaction, with the tree before it. The tree must outlive
 * them. Costs nothing unless a question follows. */
static inline void blx__unit_filter_begin(
	struct blx__unit_filter *filter, const struct blx__tree *tree)
{
	filter->due = tree;
}

/* Notes that the transaction gives the unit to a service. Returns false if no service of the tree
 * has it, and no earlier call has named it. */
bool blx__unit_filter_claim(struct blx__unit_filter *filter, const char *unit);

/* Notes that the transaction gives the service its data and its constraints. Returns false if it
 * clashes (service/data_define.h) with no other service of the tree, or of an earlier call. */
bool blx__unit_filter_claim_data(
	struct blx__unit_filter *filter, const char *name, const struct blx__service *service);

/* Notes that the transaction gives the unit to a deployment. */
void blx__unit_filter_note_deployment(struct blx__unit_filter *filter, const char *unit);

/* Both return false if none collides with the unit (service/unit_user.h), also by the earlier
 * notes. */
bool blx__unit_filter_services_may_have(struct blx__unit_filter *filter, const char *unit);
bool blx__unit_filter_deployments_may_have(struct blx__unit_filter *filter, const char *unit);

#endif
