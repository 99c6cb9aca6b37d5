/* SPDX-License-Identifier: Apache-2.0 */
/* The phrases for the leader's waits: faults that repeat, a lease, a deployment, and idleness. */
#ifndef BLX_TESTS_PLAN_MEMBERS_WAITS_H
#define BLX_TESTS_PLAN_MEMBERS_WAITS_H

#include <blixard/blixard.h>
#include <blixard/testcluster.h>
#include <stdbool.h>

typedef bool (*waits_fact)(char **args);

/* Borrows both. */
void waits_init(blx_testcluster *cluster, blx_client *client);

/* Returns false if the words are no phrase of this file. */
bool waits_perform(char **words);

/* Returns the fact that the words name, and its arguments. NULL: it is none of this file. */
waits_fact waits_find_fact(char **words, char **ret_args);

/* Repeats the fault, if it is due. */
void waits_step(void);

#endif
