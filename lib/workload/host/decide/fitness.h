/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What follows from the things that a host lacks for a unit (enum blx__unit_lack). Pure.
 *
 * A carrier may flap, and all hosts may lose it together, as when their switch restarts. Neither
 * may move a service. So the owner reports a loss late and a return at once, and every other host
 * reports a loss at once and a return late. Losses that follow each other before that late report
 * of a return add up, so a link that keeps flapping counts as dead.
 */
#ifndef BLX_PLAN_FITNESS_H
#define BLX_PLAN_FITNESS_H

#include "core/base/time.h"
#include "workload/host/decide/agent.h"
#include "store/record/service/unit_lack.h"

#define BLX__CARRIER_LOST_NS (3 * BLX__NS_PER_S)
#define BLX__CARRIER_BACK_NS (5 * BLX__NS_PER_S)

/* Zeroed: nothing is known. */
struct blx__fitness {
	bool is_known;
	unsigned lacks;      /* enum blx__unit_lack */
	uint64_t carrier_ns; /* when the carrier last came or went; 0: not since it is known */
	uint64_t lost_ns;    /* the sum of the losses that have ended since it was last steady */
};

/* Takes what the table of units has told. */
void blx__fitness_note(struct blx__fitness *fitness, unsigned lacks, uint64_t now_ns);

/* Returns the first of the lacks that keep the service from this host: enum blx__unit_fault. */
int blx__fitness_fault_of(unsigned lacks, const struct blx__agent_wish *wish);

/* The same for the host's report and the service's readiness, with the delays above. */
int blx__fitness_fault(
	const struct blx__fitness *fitness, const struct blx__agent_wish *wish, uint64_t now_ns);

#endif
