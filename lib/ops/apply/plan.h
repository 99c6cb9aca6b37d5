/* SPDX-License-Identifier: Apache-2.0 */
/* The plan of "apply": what differs between a file and the store, and the one transaction that
 * removes the difference. Reads nothing and writes nothing. */
#ifndef BLX_PLAN_H
#define BLX_PLAN_H

#include "ops/apply/desired.h"

#include <blixard/apply.h>
#include <blixard/txn.h>
#include <stdbool.h>

#define PLAN_ID_SIZE BLX_APPLY_PLAN_SIZE

/* What a plan is made from. All is borrowed. */
struct plan_input {
	json_t *desired; /* of blx__desired_parse() */
	/* For each section of the file: {NAME: {"revision", "value"}}, with all children of its
	 * directory. The value of a setting is a text, and that of a record is its JSON. */
	json_t *stored;
	bool prunes;
	bool is_sharded; /* services and VMs are, so no transaction can count them */
};

struct plan {
	json_t *changes; /* owned; as docs/schema/apply.json has them */
	/* Owned. Its guards hold while all that the plan has read stays the same. Otherwise it
	 * takes its else-branch. */
	blx_txn *txn;
	char id[PLAN_ID_SIZE]; /* a hash of the changes */
};

/* Returns 0, or a code and a fault that names the thing. BLX_ECONFLICT: the state of a service or a
 * VM forbids its change. BLX_ETOOBIG: one transaction cannot hold the plan. */
int blx__apply_plan_make(
	const struct plan_input *input, struct plan *ret_plan, char fault[DESIRED_FAULT_SIZE]);
void blx__apply_plan_finish(struct plan *plan);

#endif
