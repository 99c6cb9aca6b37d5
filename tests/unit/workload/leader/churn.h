/* SPDX-License-Identifier: Apache-2.0 */
/* Random changes of the records that placement reads, and a comparison of two models. */
#ifndef BLX_TESTS_PLAN_CHURN_H
#define BLX_TESTS_PLAN_CHURN_H

#include <blixard/placement.h>

struct churn_change {
	char path[96];
	char value[768]; /* empty: the path is removed */
};

/* Prints the seed: BLX_SEED, or 1. */
void churn_begin(void);
unsigned churn_below(unsigned limit);

/* Few names make records meet on one node. Groups and labels are often new texts. */
struct churn_change churn_next(unsigned names);

/* Asserts that the models have the same nodes and uses, and answer a random request alike. */
void churn_compare(const blx_place_model *kept, const blx_place_model *fresh);

/* Changes the model as a program may. */
void churn_by_hand(blx_place_model *model);

#endif
