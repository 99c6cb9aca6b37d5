/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Those who make the public calls for the services of datasets.h. When the faults are over, each
 * service must run again. The operator then accepts a copy only if the simulator knows that the
 * service may need that, and its status asks for it. At last, local data must move to another node.
 */
#ifndef SIM_DATA_OPERATOR_H
#define SIM_DATA_OPERATOR_H

#include "datasets.h"
#include "user.h"

struct sim_replication {
	struct sim_user user;    /* first */
	struct sim_dataset *set; /* borrowed */
	unsigned peer;           /* of the call in flight */
};

void sim_replication_init(struct sim_replication *replication, struct sim_guests *guests,
	struct sim_dataset *set, unsigned number);

struct sim_data_operator {
	struct sim_user user;     /* first; without a cluster in runs without data */
	struct sim_datasets *all; /* borrowed */
	struct sim_replication replications[SIM_DATASETS];
	unsigned aborts_left; /* of the last moves */
	bool is_calm;         /* it only makes the services run */
};

void sim_data_operator_init(
	struct sim_data_operator *op, struct sim_guests *guests, struct sim_datasets *all);

/* Returns whether all is as it should be; else says what is not. */
bool sim_data_operator_done(struct sim_data_operator *op, char *ret_why, size_t size);

#endif
