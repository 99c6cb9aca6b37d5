/* SPDX-License-Identifier: Apache-2.0 */
/* The part of a plan that concerns the section "files". */
#ifndef BLX_APPLY_PLAN_FILES_H
#define BLX_APPLY_PLAN_FILES_H

#include "ops/apply/plan.h"

/* Fills plan->users. False: out of memory. */
bool blx__plan_find_users(struct plan *plan);

/* Fills plan->touched from the steps. False: out of memory. */
bool blx__plan_find_touched(struct plan *plan);

/* Adds the guard of a file, and its write if it changes. *ret_change stays NULL otherwise.
 * BLX_ECONFLICT: the file is to be pruned, and has a user. */
int blx__plan_add_file(const struct plan *plan, blx_txn *txn, struct step *step,
	json_t **ret_change, blx_error *error);

/* For a plan of several transactions. Puts each changed file next to the changed definitions that
 * use it, and ties these steps. A job comes before what is after it. The removals of files come
 * last. False: out of memory. */
bool blx__plan_tie_files(struct plan *plan);

#endif
