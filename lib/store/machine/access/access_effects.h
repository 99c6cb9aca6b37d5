/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The rights that a transaction needs for what it does to other records than those that it names.
 * Whatever chooses the inputs of a service, or deletes its data, takes "svc" at that service:
 *
 *	a put or delete of a file or secret in use     access_inputs.h
 *	a change or the end of a lease that such a value is bound to
 *	a migration that may replace a directory
 *	the arguments of a job's run                   access_runs.h, from cluster version 7
 *	a file or a definition that a release keeps    record/cluster/release.h
 *
 * Like access.h, this judges the lines of both branches against the state before the transaction.
 * Members before cluster version 6 apply such transactions, so until then all do. Pure.
 */
#ifndef BLX_MACHINE_ACCESS_EFFECTS_H
#define BLX_MACHINE_ACCESS_EFFECTS_H

#include "store/machine/access/access.h"

struct blx__machine;

/* The records to judge by. With sharded services they are the catalog, and only a leader checks. */
struct blx__effects_view {
	const struct blx__tree *tree; /* borrowed */
	bool may_lack_services;
};

/* Returns whether the line may need more rights than those at its own key. */
bool blx__access_has_effects(const struct blx__txn_line *line);

/* system is the machine of the system group; call on its applying thread. BLX_EPERM, BLX_ENOMEM.
 * BLX__ELOCKED: the answer depends on services that the view may lack. */
int blx__access_check_effects(const struct blx__machine *system,
	const struct blx__effects_view *view, const struct blx__subject *subject, const void *txn,
	size_t len, blx_error *error);

#endif
