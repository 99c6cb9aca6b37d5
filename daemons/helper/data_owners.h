/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides whether a copy keeps the names or the numbers of the files' owners. A program that runs
 * under an account needs the name. One that runs under a fixed number, as in a container, needs the
 * number, even if an unrelated account of the host has it. The choice matters only where the two
 * hosts give an account different numbers.
 */
#ifndef BLX_HELPER_DATA_OWNERS_H
#define BLX_HELPER_DATA_OWNERS_H

#include "data.h"

/* On the source. Returns what to propose to the target: "names" or "numbers" by the host's list,
 * "account" if the unit runs as a named user, "fixed" if it runs a container or names a number, or
 * "unknown". */
const char *owners_propose(const struct data *data);

/* On the target. proposal is NULL from a source of release 0.3, and owners is that of
 * tree_survey.h. Sets *ret_numbers as owners_resolve() does, or to NULL if the copy keeps the
 * numbers. BLX_ECONFLICT: an operator must choose. */
int owners_decide(struct data *data, const char *proposal, json_t *owners, json_t **ret_numbers);

#endif
