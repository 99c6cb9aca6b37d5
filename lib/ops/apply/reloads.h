/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the reloads that nothing checks. */
#ifndef BLX_APPLY_RELOADS_H
#define BLX_APPLY_RELOADS_H

#include "ops/apply/plan.h"

/* Returns a static string if the plan changes a service or a deployment with "reload", or one of
 * its files, and its host may not learn that the program has rejected them. Otherwise NULL. */
const char *blx__reload_note(const struct plan *plan, size_t section, const char *name);

#endif
