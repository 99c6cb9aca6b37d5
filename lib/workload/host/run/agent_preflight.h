/* SPDX-License-Identifier: Apache-2.0 */
/* The agent's checks of definitions that do not run here yet (store/record/service/preflight.h). */
#ifndef BLX_HOST_AGENT_PREFLIGHT_H
#define BLX_HOST_AGENT_PREFLIGHT_H

#include "store/record/service/preflight.h"
#include "workload/host/run/agent_impl.h"

struct blx__agent_preflights {
	struct blx__list probes; /* owned; of agent_preflight.c */
	size_t probes_count;
	struct blx__list versions; /* owned; of agent_versions.c, in the order of their arrival */
	struct blx__mark deployments;
	uint64_t revision; /* of the image at which the mark is; 0: none */
	bool has_news;     /* a probe has a new result */
};

/* ---- agent_preflight.c: one run ---- */

/* Returns agent->preflights, and creates it at the first call. NULL: out of memory. */
struct blx__agent_preflights *blx__agent_preflights_get(struct blx__agent *agent);

/* Sets the fault and the refusal of the row to what this host lacks for the run. A doubt is no
 * fault. False: that is not known yet, so ask again. */
bool blx__agent_preflight(
	struct blx__agent *agent, const struct blx__preflight_run *run, struct blx__unit_row *row);

/* Ends the watches that no question has needed for some seconds. Call in each pass. */
void blx__agent_preflights_expire(struct blx__agent *agent);

/* Call when the table of units is closed, after blx__agent_versions_finish(). */
void blx__agent_preflights_finish(struct blx__agent *agent);

/* ---- agent_versions.c: the pending versions of deployments ---- */

/* Call before each report. */
void blx__agent_versions_poll(struct blx__agent *agent, const struct blx__tree *tree);

/* Appends their rows to the report, unsorted. Returns the bytes that they take in the record. */
size_t blx__agent_versions_report(const struct blx__agent *agent, struct blx__unit_report *report);

void blx__agent_versions_finish(struct blx__agent *agent);

#endif
