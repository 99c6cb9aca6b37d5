/* SPDX-License-Identifier: Apache-2.0 */
/* What agent_inputs.c knows of the sources in the store, for a reload. */
#ifndef BLX_HOST_AGENT_INPUTS_H
#define BLX_HOST_AGENT_INPUTS_H

#include "workload/host/run/agent_impl.h"

/* Returns a number that changes with each write of a source, as of the last
 * blx__agent_inputs_digest(). */
uint64_t blx__agent_inputs_stamp(const struct blx__agent_entry *entry);

/* Returns whether the unit is to take other sources by a reload, as of the same call. */
bool blx__agent_inputs_are_reloaded(
	const struct blx__agent_entry *entry, const struct blx__tree *tree);

#endif
